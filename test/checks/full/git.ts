/** What git knows of a checkout. */
import { execFileSync } from 'node:child_process'
import { RESULTS_FILE } from './results.ts'

export interface Checkout {
  /** Without the results. */
  readonly files: readonly string[]
  /** The files that a clone would lack. */
  readonly untracked: readonly string[]
  /** Ends with `-dirty` if the files differ from it. */
  readonly commit: string
  /** In Unix ms. */
  readonly committedAt: number
}

/** A new file counts before it is added to git, unless it lies outside the project's folders, as a log or a signing key may. */
export function readCheckout(root: string): Checkout {
  const git = (...args: string[]) =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 28, stdio: 'pipe' })
      .split('\0')
      .filter((line) => line !== '' && !line.startsWith(RESULTS_FILE))
  const tracked = git('ls-files', '-z', '--cached')
  const top = (path: string) => path.split('/')[0]
  const folders = new Set(tracked.map(top))
  const untracked = git('ls-files', '-z', '--others', '--exclude-standard').filter((path) => folders.has(top(path)))
  const [commit, seconds] = git('log', '-z', '-1', '--no-show-signature', '--format=%H%x00%ct')
  const isDirty = untracked.length > 0 || git('diff', '-z', '--name-only', 'HEAD', '--').length > 0
  return {
    files: [...tracked, ...untracked].sort(),
    untracked,
    commit: `${commit!.slice(0, 8)}${isDirty ? '-dirty' : ''}`,
    committedAt: Number(seconds) * 1_000,
  }
}
