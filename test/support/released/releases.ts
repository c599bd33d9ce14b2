/** The released versions whose programs and data are in `test/released`. */
import { join } from 'node:path'

export interface Release {
  readonly version: string
  /** The name of its folder. */
  readonly commit: string
  /** The version that its programs report. */
  readonly reports: string
}

/** The oldest first. */
export const RELEASES: readonly [Release, ...Release[]] = [
  { version: '0.1.0', commit: '6bc14a0', reports: '0.1.0' },
  { version: '0.2.0', commit: '52c47c00', reports: '0.1.0' },
]

export function releasedPath({ commit }: Pick<Release, 'commit'>, ...path: string[]): string {
  return join(import.meta.dirname, '../../released', commit, ...path)
}
