import { isoDate } from '@baton/shared/base/iso-date'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { parseDuration, printTime } from '../duration.ts'
import type { Options } from './commands.ts'
import { connectAndPerform } from './perform.ts'

/** RG10. */
export async function pause(cluster: string, options: Options['pause']): Promise<void> {
  const forMs = parseDuration('--for', options.for)
  await connectAndPerform(options, { name: 'pause', cluster, fields: { forMs }, replaces: activePause })
  printTime('--for', 'the pause ends at', Date.now() + forMs, options)
}

function activePause({ pause }: RegistryView): string | null {
  if (pause === null || pause.until <= Date.now()) return null
  return `the pause of ${pause.by} until ${isoDate(pause.until)} (${JSON.stringify(pause.why)})`
}
