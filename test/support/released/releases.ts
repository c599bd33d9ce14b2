/** The released versions whose data is in `test/released`. */
import { join } from 'node:path'

export interface Release {
  readonly version: string
  /** The name of its folder. */
  readonly commit: string
  /** The version of the ledger rules with which its new networks begin. */
  readonly rules: 1 | 2 | 3 | 4
}

/** The oldest first. */
export const RELEASES: readonly [Release, ...Release[]] = [
  { version: '0.1.0', commit: '6bc14a0', rules: 1 },
  { version: '0.2.0', commit: '52c47c00', rules: 2 },
  { version: '0.3.0', commit: '13d984bc', rules: 3 },
  { version: '0.4.0', commit: '4976bfc3', rules: 4 },
  { version: '0.5.0', commit: '937378d0', rules: 4 },
  { version: '0.6.0', commit: 'd5005310', rules: 4 },
]

/** The only release whose programs are kept, and work with the present ones. */
export const LAST_RELEASE = RELEASES.at(-1)!

export function isAtLeast({ version }: Release, first: string): boolean {
  return version.localeCompare(first, 'en', { numeric: true }) >= 0
}

export function releasedPath({ commit }: Pick<Release, 'commit'>, ...path: string[]): string {
  return join(import.meta.dirname, '../../released', commit, ...path)
}
