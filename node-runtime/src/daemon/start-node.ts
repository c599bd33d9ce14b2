/** One attempt to start a node: it first learns what its data folder lacks, and a failure is left for `baton status`. */
import type { Log } from '@baton/shared/base/log'
import { explainError } from '../platform/program/explain-error.ts'
import type { NodeConfig } from '../setup/config/types.ts'
import { forgetFailedStart, noteFailedStart } from './host/last-ends.ts'
import { learnMembers, learnNotices } from './membership/learn-members.ts'
import { type RunningNode, runNode } from './run-node.ts'

/** @param fitsMembers false: the configuration depends on changes of the members that the folder lacks. @throws as `runNode` and `learnMembers` */
export async function startNode(given: NodeConfig, fitsMembers: boolean, log: Log): Promise<RunningNode> {
  try {
    const config = fitsMembers ? given : await learnMembers(given, log)
    const node = await runNode(config, log).catch(async (error) => {
      // ID8: a restored or emptied folder may lack the owner's notice that makes the key or certificate valid.
      if (explainError(error).code !== 'IDENTITY_INVALID' || !(await learnNotices(config, log))) throw error
      return runNode(config, log)
    })
    forgetFailedStart(config.dataFolder)
    return node
  } catch (error) {
    const { code, what, remedy } = explainError(error)
    if (code !== 'DATA_FOLDER_FOREIGN') noteFailedStart(given.dataFolder, { at: Date.now(), code, what, remedy })
    throw error
  }
}
