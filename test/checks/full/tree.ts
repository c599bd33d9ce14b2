/** The files of a checkout as they are now, and which of them can change the result of a test. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { join, matchesGlob, posix } from 'node:path'
import { RESULTS_FILE } from './results.ts'

/** The settings of all tests. They belong to the product, and what they import belongs to the fixtures. */
const SETTINGS = 'vitest.config.ts'
/** The runner of the checks belongs to the fixtures too. The list of units does not, because each key has its unit's name. */
const RUNNER = /^test\/checks\/(?!sections\.ts$)/
const TEST_CODE = /^test\/(?!released\/).*\.(ts|mjs|js)$/
const MANUAL = /^docs\/|\.md$/

/** A quoted file name: an import, or a program that a test starts. */
const NAMED_CODE = /['"`]([^'"`\s]*\.(?:ts|mjs|js))['"`]/g
const NAMED_MANUAL = /['"`/]docs['"`/]|\.md['"`]/
const COMMENT_LINES = /^\s*(\/\/|\/?\*).*$/gm

export class Tree {
  /** The hash of all files that are neither tests, nor the manual, nor the results. */
  readonly product: string
  /** The seed of all random tests. It lies above the seeds of the corpus, and has the nine digits that the model takes at most. */
  readonly seed: number
  readonly testCode: readonly string[]
  /** The files of this tree that a clone would lack. */
  readonly untracked: readonly string[]
  readonly #hashes = new Map<string, string>()
  readonly #texts = new Map<string, string>()
  readonly #named = new Map<string, readonly string[]>()
  readonly #writtenAt = new Map<string, number>()
  /** The product and the fixtures. */
  readonly #common: readonly string[]
  readonly #commonHash: string
  readonly #manual: readonly string[]

  constructor(root: string) {
    const { tracked, untracked } = listFiles(root)
    this.untracked = untracked.filter((path) => !path.startsWith(RESULTS_FILE))
    for (const path of [...tracked, ...this.untracked]) {
      const stats = statSync(join(root, path), { throwIfNoEntry: false })
      if (path === RESULTS_FILE || !stats?.isFile()) continue
      this.#writtenAt.set(path, stats.mtimeMs)
      const bytes = readFileSync(join(root, path))
      this.#hashes.set(path, hashOf(stats.mode & 0o100 ? 'program' : 'file', bytes))
      if (TEST_CODE.test(path) || path === SETTINGS) this.#texts.set(path, String(bytes).replace(COMMENT_LINES, ''))
    }
    const paths = [...this.#hashes.keys()]
    const others = paths.filter((path) => !TEST_CODE.test(path) && !MANUAL.test(path))
    this.testCode = paths.filter((path) => TEST_CODE.test(path))
    this.product = this.#hashOfFiles(others.filter((path) => !path.startsWith('test/')))
    this.seed = 1_000_000 + (Number.parseInt(this.product.slice(0, 12), 16) % 999_000_000)
    this.#common = [...others, ...paths.filter((path) => RUNNER.test(path)), ...this.usedBy(SETTINGS)]
    this.#commonHash = this.#hashOfFiles(this.#common)
    this.#manual = paths.filter((path) => MANUAL.test(path))
  }

  /** @param unit a test file, or a command that names its program */
  keyOf(unit: string): string {
    return hashOf(unit, this.#commonHash, this.#hashOfFiles(this.#ownFiles(unit))).slice(0, 16)
  }

  /** A file of the unit that was written between that time and now. The key alone misses a change that was taken back. */
  writtenSince(unit: string, unixMs: number): string | undefined {
    const now = Date.now()
    return [...this.#common, ...this.#ownFiles(unit)].find((path) => {
      const at = this.#writtenAt.get(path)!
      return at > unixMs && at <= now
    })
  }

  /** The file, and all code under `test/` that it imports or starts, directly or not. */
  usedBy(file: string): string[] {
    const used = new Set(this.#texts.has(file) ? [file] : [])
    for (const path of used) for (const named of this.#namedIn(path)) used.add(named)
    return [...used]
  }

  #ownFiles(unit: string): readonly string[] {
    const used = unit.split(' ').flatMap((word) => this.usedBy(word))
    return used.some((path) => NAMED_MANUAL.test(this.#texts.get(path)!)) ? [...used, ...this.#manual] : used
  }

  #namedIn(path: string): readonly string[] {
    if (!this.#named.has(path)) {
      const names = [...this.#texts.get(path)!.matchAll(NAMED_CODE)].map((match) => match[1]!)
      this.#named.set(
        path,
        names.flatMap((name) => this.#resolve(name, posix.dirname(path))),
      )
    }
    return this.#named.get(path)!
  }

  /** A name that is computed in part stands for every file that it may mean. */
  #resolve(name: string, folder: string): readonly string[] {
    if (name.includes('${')) {
      const patterns = [folder, '.'].map((from) => posix.join(from, name.replace(/\$\{[^}]*\}/g, '*')))
      return this.testCode.filter(
        (path) => !path.endsWith('.test.ts') && patterns.some((one) => matchesGlob(path, one)),
      )
    }
    const exact = [posix.join(folder, name), name].find((path) => this.#hashes.has(path))
    if (exact !== undefined) return TEST_CODE.test(exact) ? [exact] : []
    return this.testCode.filter((path) => path.endsWith(`/${name}`))
  }

  #hashOfFiles(paths: readonly string[]): string {
    return hashOf(...[...new Set(paths)].sort().flatMap((path) => [path, this.#hashes.get(path)!]))
  }
}

/** A new file counts before it is added to git, unless it lies outside the project's folders, as a log or a signing key may. */
function listFiles(root: string): { tracked: string[]; untracked: string[] } {
  const list = (...options: string[]) =>
    execFileSync('git', ['ls-files', '-z', ...options], {
      cwd: root,
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
      stdio: 'pipe',
    })
      .split('\0')
      .slice(0, -1)
  const tracked = list('--cached')
  const top = (path: string) => path.split('/')[0]
  const folders = new Set(tracked.map(top))
  return { tracked, untracked: list('--others', '--exclude-standard').filter((path) => folders.has(top(path))) }
}

function hashOf(...parts: readonly (string | Buffer)[]): string {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part).update('\0')
  return hash.digest('hex')
}
