import { parseDuration } from '../duration.ts'
import { type ActOptions, connectAndPerform } from './perform.ts'

export interface PauseOptions extends ActOptions {
  readonly for: string
}

/** RG10. */
export async function pause(cluster: string, options: PauseOptions): Promise<void> {
  await connectAndPerform(options, { name: 'pause', cluster, fields: { forMs: parseDuration('--for', options.for) } })
}
