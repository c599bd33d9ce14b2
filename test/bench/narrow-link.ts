/** What a burst of large records does to two sites that share a narrow link. It needs what the tests of sites need: root, `ip` and `socat`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runAlone } from '../support/sites/run-alone.ts'

export interface NarrowLinkFigures {
  readonly megabits: number
  /** Until the last record of the burst is acknowledged. */
  readonly burstSeconds: number
  /** Of two small writes a second, beside the ten that the network always gets. */
  readonly longestWaitSeconds: number
  readonly megabytes: number
  readonly switches: number
  /** Failed writes and ended processes. */
  readonly problems: number
}

const MEGABITS = [10, 2, 1]

export async function measureNarrowLinks(): Promise<readonly NarrowLinkFigures[]> {
  const figures: NarrowLinkFigures[] = []
  for (const megabits of MEGABITS) {
    const folder = mkdtempSync(join(tmpdir(), 'baton-narrow-'))
    const lines = await runAlone(join(import.meta.dirname, 'narrow-link-run.ts'), String(megabits), folder)
    figures.push(JSON.parse(lines.at(-1)!))
    rmSync(folder, { recursive: true })
  }
  return figures
}
