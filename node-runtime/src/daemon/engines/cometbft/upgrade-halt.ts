/**
 * SG6: a daemon of the Cosmos SDK halts at the height of an upgrade, and its supervisor changes the program. Cosmovisor first asks the halted daemon for its
 * height. The old program does not get that far when it is started again, so a restart at this height would end the upgrade in a loop of crashes.
 */
import { join } from 'node:path'
import * as z from 'zod'
import { pidIn } from '../../../platform/program/pid-file.ts'
import { commandLine, processesWhere } from '../../../platform/program/process-of.ts'
import { readAs } from './home.ts'

const planSchema = z.object({ name: z.string().max(200), height: z.coerce.number().pipe(z.int().min(1)) })

export interface Halted {
  readonly home: string
  /** The last block that the daemon has stored. */
  readonly stored: number
  /** The height that its consensus was last seen at. */
  readonly working: number
  /** Of the process that this node has started; null when something else runs the daemon. */
  readonly process: { readonly pidFile: string; readonly mark: string } | null
}

/** Why the daemon is left to its supervisor; null when it has none, or is not at the height of an upgrade. */
export async function awaitedUpgrade({ home, stored, working, process }: Halted): Promise<string | null> {
  const plan = planIn(home)
  // The file stays after the upgrade. The new program has then executed the block, and works on the next one.
  if (plan === null || stored < plan.height - 1 || Math.max(stored, working) > plan.height) return null
  if (process !== null && !(await hasSupervisor(process))) return null
  const otherwise = process === null ? 'restart it' : 'run baton cometbft restart'
  return `it has halted for the upgrade ${JSON.stringify(plan.name)} at height ${plan.height}, and waits for its supervisor. If that does not change the program, install the new one and ${otherwise}`
}

/** The SDK writes this file before it halts, whatever `db_dir` says. */
function planIn(home: string): z.infer<typeof planSchema> | null {
  try {
    return planSchema.parse(readAs(join(home, 'data', 'upgrade-info.json'), JSON.parse))
  } catch {
    return null
  }
}

/** Under a supervisor, the daemon is not the process that this node has started. */
async function hasSupervisor({ pidFile, mark }: NonNullable<Halted['process']>): Promise<boolean> {
  const started = pidIn(pidFile)
  return (await processesWhere(({ pid }) => pid !== started && commandLine(pid).includes(mark))).length > 0
}
