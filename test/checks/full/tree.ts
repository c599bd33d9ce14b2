/** The files of a checkout as they are now, and which of them can change the result of a unit. When in doubt, a file counts. */
import { hash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { importedFile } from '../../tidy/source-files.ts'
import { SEED } from '../sections.ts'
import { type Code, hashOf, readCode } from './code.ts'
import { type Checkout, readCheckout } from './git.ts'

const VITEST = 'vitest.config.ts'
/** It names the sources of the Worker that the tests in workerd call. */
const WRANGLER = 'wrangler.toml'
/** A fix often adds to it, and no unit of the whole product reads it. */
const CORPUS = 'test/sim/corpus/'
/** Only the code of these folders reads their fixtures: scripts of faults, specs, traces and the corpus. */
const OWNER = /^test\/(soak|model|sim)\//
const CODE = /^(?!docs\/|test\/released\/).*\.(tsx?|mjs|js)$/
const TESTS = /^test\/|^vitest\.config\.ts$/
const MANUAL = /^docs\/|\.md$/
const PRODUCT = /^(shared|worker|node-runtime)\/[^/]+\//
/** Without the list of units, because each key has its unit's name. */
const RUNNER = /^test\/checks\/(?!sections\.ts$)/
/** A unit that reaches one of these runs the whole product, also by ways that its code does not name. */
const WHOLE =
  /^node-runtime\/(src\/cli\/main|scripts\/(bundle|program-bundles))\.ts$|^test\/(e2e|console)\/.*\.test\.ts$/

export interface Inputs {
  /** The hash of all files that can change the unit's result. */
  readonly key: string
  /** The hash of those outside the tests. */
  readonly product: string
  /** The hash of the unit's own code under `test/`, with its helpers, the fixtures and the tools. */
  readonly tests: string
  readonly files: readonly string[]
  readonly isRandom: boolean
  readonly runsWholeProduct: boolean
  readonly usesManual: boolean
}

export class Tree {
  readonly checkout: Checkout
  readonly version: string
  /** The hash of the whole product. */
  readonly product: string
  /** Without the files that have only types. */
  readonly testCode: readonly string[]
  readonly #files = new Map<string, { readonly hash: string; readonly writtenAt: number }>()
  readonly #code: ReadonlyMap<string, Code>
  readonly #named = new Map<string, readonly string[]>()
  readonly #product: readonly string[]
  readonly #manual: readonly string[]
  /** In every key, unless they have an owner: manifests, the lockfile, fixtures and the runner. */
  readonly #common: readonly string[]

  constructor(root: string) {
    this.checkout = readCheckout(root)
    this.version = JSON.parse(readFileSync(join(root, 'node-runtime/package.json'), 'utf8')).version
    const files = this.checkout.files.flatMap((path) => {
      const stats = statSync(join(root, path), { throwIfNoEntry: false })
      return stats?.isFile() && !path.startsWith('.github/')
        ? { path, stats, bytes: readFileSync(join(root, path)) }
        : []
    })
    const sources = files.filter(({ path }) => CODE.test(path) || path === WRANGLER)
    this.#code = readCode(root, new Map(sources.map(({ path, bytes }) => [path, String(bytes)])))
    for (const { path, stats, bytes } of files) {
      const content = this.#code.get(path)?.hash ?? hash('sha256', bytes)
      this.#files.set(path, { hash: hashOf(path, String(stats.mode & 0o100), content), writtenAt: stats.mtimeMs })
    }
    const paths = [...this.#files.keys()]
    const others = paths.filter((path) => !MANUAL.test(path))
    this.#manual = paths.filter((path) => MANUAL.test(path))
    this.#product = others.filter((path) => PRODUCT.test(path))
    this.#common = others.filter((path) => RUNNER.test(path) || !(PRODUCT.test(path) || isTestCode(path)))
    this.testCode = paths.filter((path) => isTestCode(path) && this.#code.get(path)!.hash !== hashOf(''))
    this.product = this.#hashOfFiles(others.filter((path) => !TESTS.test(path)))
  }

  /** @param unit a test file, or a command that names its program */
  inputsOf(unit: string): Inputs {
    const words = unit.split(' ')
    const used = this.usedBy(unit.startsWith('test/worker/') ? [unit, WRANGLER] : words)
    const tests = used.filter((path) => TESTS.test(path))
    // The product names pages only in its messages. A test may run any command of a page.
    const usesManual = tests.some((path) => this.#code.get(path)?.usesManual)
    const runsWholeProduct = usesManual || used.some((path) => WHOLE.test(path))
    const owners = new Set([undefined, ...tests.map(ownerOf)])
    const common = this.#common.filter((path) => owners.has(ownerOf(path)))
    const all = new Set([
      ...common,
      ...used,
      ...(unit.endsWith('.test.ts') ? this.usedBy([VITEST]) : []),
      ...(runsWholeProduct ? this.#product : []),
      ...(usesManual ? this.#manual : []),
    ])
    const files = this.checkout.files.filter((path) => all.has(path))
    return {
      key: hashOf(unit, this.#hashOfFiles(files)),
      product: this.#hashOfFiles(files.filter((path) => !TESTS.test(path))),
      tests: this.#hashOfFiles([...tests.sort(), ...common.filter((path) => !path.startsWith(CORPUS))]),
      files,
      isRandom: words.includes(SEED) || tests.includes('test/checks/seed.ts'),
      runsWholeProduct,
      usesManual,
    }
  }

  keyOf(unit: string): string {
    return this.inputsOf(unit).key
  }

  /** A file of the unit that was written between that time and now. The key alone misses a change that was taken back. */
  writtenSince(unit: string, unixMs: number): string | undefined {
    const now = Date.now()
    return this.inputsOf(unit).files.find((path) => {
      const { writtenAt } = this.#files.get(path)!
      return writtenAt > unixMs && writtenAt <= now
    })
  }

  /** The files, and all that they import, start or name, directly or not. */
  usedBy(files: readonly string[]): string[] {
    const used = new Set(files.filter((path) => this.#files.has(path)))
    for (const path of used) for (const named of this.#namedIn(path)) used.add(named)
    return [...used]
  }

  #namedIn(path: string): readonly string[] {
    if (!this.#named.has(path)) {
      const named = this.#code.get(path)?.names.flatMap((name) => this.#resolve(name, path)) ?? []
      const counts = (one: string) => !MANUAL.test(one) && (PRODUCT.test(one) || (TESTS.test(one) && TESTS.test(path)))
      this.#named.set(path, named.filter(counts))
    }
    return this.#named.get(path)!
  }

  /** A name that is incomplete, or computed in part, stands for every file that it may mean. */
  #resolve(name: string, from: string): readonly string[] {
    const beside = importedFile(from, name) ?? posix.join(posix.dirname(from), name)
    const exact = [beside, name].find((path) => this.#files.has(path))
    if (exact !== undefined) return [exact]
    const ending = name.replace(/^([.%]*\/)+/, '')
    if (!/[\w%]\.\w+$/.test(name)) {
      if (!/^[^%]*\w/.test(ending)) return []
      const folders = [beside, ending].map((one) => `${one.replace(/\/[^/]*%.*|\/$/, '')}/`)
      return folders
        .filter((folder) => PRODUCT.test(folder))
        .flatMap((folder) => this.#product.filter((path) => path.startsWith(folder)))
    }
    const patterns = ending.startsWith('%.') ? `^${beside}$` : `^${beside}$|(^|/)${ending}$`
    const pattern = new RegExp(patterns.replaceAll('.', '\\.').replaceAll('%', '.*'))
    const tail = ending.split('%').at(-1)!
    const matches = (path: string) => path.endsWith(tail) && !path.endsWith('.test.ts') && pattern.test(path)
    return [...this.#product.filter(matches), ...this.testCode.filter(matches)]
  }

  #hashOfFiles(paths: readonly string[]): string {
    return hashOf(...paths.map((path) => this.#files.get(path)!.hash))
  }
}

function ownerOf(path: string): string | undefined {
  return OWNER.exec(path)?.[0]
}

function isTestCode(path: string): boolean {
  return TESTS.test(path) && CODE.test(path)
}
