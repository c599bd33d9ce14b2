import { type ActOptions, connectAndPerform } from './perform.ts'

export async function resume(cluster: string, options: ActOptions): Promise<void> {
  await connectAndPerform(options, { name: 'resume', cluster })
}
