import { parseDuration } from '../duration.ts'
import { connectAndPerform, type OperationOptions } from './perform.ts'

export interface PauseOptions extends OperationOptions {
  readonly for: string
}

/** RG10. */
export async function pause(cluster: string, options: PauseOptions): Promise<void> {
  await connectAndPerform(options, { name: 'pause', cluster, fields: { forMs: parseDuration('--for', options.for) } })
}
