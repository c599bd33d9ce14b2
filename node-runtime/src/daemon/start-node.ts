/** One attempt to start a node: it first learns what its data folder lacks, and a failure is left for `baton status`. */
import type { Log } from '@baton/shared/base/log'
import { explainError } from '../platform/program/explain-error.ts'
import type { NodeConfig } from '../setup/config/types.ts'
import { noteFailedStart } from './host/last-ends.ts'
import { learnMembers, learnNotices } from './membership/learn-members.ts'
import { type RunningNode, runNode } from './run-node.ts'

/** With these, the folder may be that of another process. */
const NOT_NOTED: readonly string[] = ['DATA_FOLDER_IN_USE', 'DATA_FOLDER_FOREIGN', 'PORT_TAKEN']

/** @param fitsMembers false: the configuration depends on changes of the members that the folder lacks. @throws as `runNode` and `learnMembers` */
export async function startNode(given: NodeConfig, fitsMembers: boolean, log: Log): Promise<RunningNode> {
  try {
    const config = fitsMembers ? given : await learnMembers(given, log)
    const node = await runNode(config, log).catch(async (error) => {
      // ID8: a restored or emptied folder may lack the owner's notice that makes the key or certificate valid.
      if (explainError(error).code !== 'IDENTITY_INVALID' || !(await learnNotices(config, log))) throw error
      return runNode(config, log)
    })
    noteFailedStart(config.dataFolder, null)
    return node
  } catch (error) {
    const { code, what, remedy } = explainError(error)
    if (!NOT_NOTED.includes(code)) noteFailedStart(given.dataFolder, { at: Date.now(), code, what, remedy })
    throw error
  }
}
