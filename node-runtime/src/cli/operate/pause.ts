import { parseDuration, printTime } from '../duration.ts'
import type { Options } from './commands.ts'
import { connectAndPerform } from './perform.ts'

/** RG10. */
export async function pause(cluster: string, options: Options['pause']): Promise<void> {
  const forMs = parseDuration('--for', options.for)
  await connectAndPerform(options, { name: 'pause', cluster, fields: { forMs } })
  printTime('--for', 'the pause ends at', Date.now() + forMs, options)
}
