import type { OperationOptions } from './commands.ts'
import { connectAndPerform } from './perform.ts'

export async function resume(cluster: string, options: OperationOptions): Promise<void> {
  await connectAndPerform(options, { name: 'resume', cluster })
}
