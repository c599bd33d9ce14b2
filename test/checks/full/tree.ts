/** The files of a checkout as they are now, and which of them can change the result of a test. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { join, matchesGlob, posix } from 'node:path'
import { RESULTS_FILE } from './results.ts'

/** The settings of all tests. They belong to the product, and what they import belongs to the fixtures. */
const SETTINGS = 'vitest.config.ts'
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
  readonly #hashes = new Map<string, string>()
  readonly #texts = new Map<string, string>()
  readonly #named = new Map<string, readonly string[]>()
  readonly #fixtures: string
  readonly #manual: string

  constructor(root: string) {
    for (const path of listFiles(root)) {
      const stats = statSync(join(root, path), { throwIfNoEntry: false })
      if (path === RESULTS_FILE || !stats?.isFile()) continue
      const bytes = readFileSync(join(root, path))
      this.#hashes.set(path, hashOf(stats.mode & 0o100 ? 'program' : 'file', bytes))
      if (TEST_CODE.test(path) || path === SETTINGS) this.#texts.set(path, String(bytes).replace(COMMENT_LINES, ''))
    }
    const paths = [...this.#hashes.keys()]
    const others = paths.filter((path) => !TEST_CODE.test(path) && !MANUAL.test(path))
    this.testCode = paths.filter((path) => TEST_CODE.test(path))
    this.product = this.#hashOfFiles(others.filter((path) => !path.startsWith('test/')))
    this.seed = 1_000_000 + (Number.parseInt(this.product.slice(0, 12), 16) % 999_000_000)
    this.#fixtures = this.#hashOfFiles([...others.filter((path) => path.startsWith('test/')), ...this.usedBy(SETTINGS)])
    this.#manual = this.#hashOfFiles(paths.filter((path) => MANUAL.test(path)))
  }

  /** @param unit a test file, or a command that names its program */
  keyOf(unit: string): string {
    const used = unit.split(' ').flatMap((word) => this.usedBy(word))
    const readsManual = used.some((path) => NAMED_MANUAL.test(this.#texts.get(path)!))
    return hashOf(unit, this.product, this.#fixtures, this.#hashOfFiles(used), readsManual ? this.#manual : '').slice(
      0,
      16,
    )
  }

  /** The file, and all code under `test/` that it imports or starts, directly or not. */
  usedBy(file: string): string[] {
    const used = new Set(this.#texts.has(file) ? [file] : [])
    for (const path of used) for (const named of this.#namedIn(path)) used.add(named)
    return [...used]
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
function listFiles(root: string): string[] {
  const list = (...options: string[]) =>
    execFileSync('git', ['ls-files', '-z', ...options], { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 28 })
      .split('\0')
      .slice(0, -1)
  const tracked = list('--cached')
  const top = (path: string) => path.split('/')[0]
  const folders = new Set(tracked.map(top))
  return [...tracked, ...list('--others', '--exclude-standard').filter((path) => folders.has(top(path)))]
}

function hashOf(...parts: readonly (string | Buffer)[]): string {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part).update('\0')
  return hash.digest('hex')
}
