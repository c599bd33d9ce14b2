import { posix } from 'node:path'
import { describe, expect, test } from 'vitest'
import { page } from './markdown.ts'
import { filesImportedBy, importsOf, sourceFiles } from './source-files.ts'

/** The workspaces from the bottom up: nothing imports upward, and the two on top never import each other. */
const MAY_IMPORT: Record<string, readonly string[]> = {
  shared: ['shared'],
  worker: ['worker', 'shared'],
  'node-runtime': ['node-runtime', 'shared'],
}

/** The tables of the code map are the rule: a row names a folder, and in its last cell the folders that it may import. */
const LAYERS = new Map(
  [...page('ARCHITECTURE.md').text.matchAll(/^\| `((?:shared|node-runtime)\/src\/)` \|.*\n((?:\|.*\n)+)/gm)].flatMap(
    ([, root, rows]) =>
      [...rows!.matchAll(/^\| `([\w/-]+)` \|.*\|([^|]*)\|$/gm)].map(([, name, imports]) => [
        name!,
        { path: `${root}${name}/`, imports: [...imports!.matchAll(/`([\w/-]+)`/g)].map(([, other]) => other!) },
      ]),
  ),
)
/** The one file of the daemon that knows the built-in ledger. */
const LOADER = 'node-runtime/src/daemon/chain/application/load.ts'

const WORKSPACE_OF_PACKAGE: Record<string, string> = {
  '@baton/shared': 'shared',
  '@baton/node': 'node-runtime',
  '@baton/control-plane': 'worker',
}

test('shared imports neither side, and worker and node-runtime never import each other', () => {
  const found = Object.entries(MAY_IMPORT).flatMap(([workspace, allowed]) =>
    sourceFiles(`${workspace}/src`, /\.tsx?$/).flatMap(({ path, text }) =>
      importsOf(text)
        .map(({ specifier }) => ({ specifier, target: workspaceOf(path, specifier) }))
        .filter(({ target }) => target !== undefined && !allowed.includes(target))
        .map(({ specifier }) => `${path} imports ${specifier}`),
    ),
  )
  // The version is written in one manifest only.
  expect(found).toEqual(['worker/src/version.ts imports ../../node-runtime/package.json'])
})

test('the product never imports tests', () => {
  const found = ['shared/src', 'worker/src', 'node-runtime/src'].flatMap((folder) =>
    sourceFiles(folder, /\.tsx?$/)
      .filter(({ text }) => importsOf(text).some(({ specifier }) => /(^|\/)test\//.test(specifier)))
      .map(({ path }) => path),
  )
  expect(found).toEqual([])
})

describe('the layers of the code map', () => {
  const files = ['shared/src', 'node-runtime/src'].flatMap((folder) => sourceFiles(folder, /\.(tsx?|mjs)$/))

  test('hold every file', () => {
    expect(new Set(files.map(({ path }) => layerAt(path) ?? path))).toEqual(new Set(LAYERS.keys()))
  })

  test('import only what their row names, and what those rows name', () => {
    const found = files.flatMap((file) => {
      const allowed = reachedFrom(layerAt(file.path)!)
      if (file.path === LOADER) allowed.add('core/ledger')
      return filesImportedBy(file)
        .filter((target) => !allowed.has(layerAt(target) ?? layerAt(file.path)!))
        .map((target) => `${file.path} imports ${target}`)
    })
    expect(found).toEqual([])
  })

  test.each([
    ['core/mastership', 'core/chain'],
    ['core/chain', 'core/mastership'],
    ['core/node', 'core/ledger'],
    ['insight', 'core/node'],
    ['daemon', 'core/ledger'],
    ['daemon', 'client'],
    ['client', 'daemon'],
    ['ledger-tools', 'daemon'],
    ['operator', 'ledger-tools'],
  ])('keep %s from %s', (layer, other) => {
    expect(LAYERS.has(other)).toBe(true)
    expect(reachedFrom(layer)).not.toContain(other)
  })
})

test('no file of shared imports itself over others, also not through types', () => {
  const files = sourceFiles('shared/src', /\.ts$/)
  expect(circlesIn(new Map(files.map((file) => [file.path, filesImportedBy(file)])))).toEqual([])
})

test('no file of the daemon imports itself over others, also not through types, except the type of the settings of an engine', () => {
  // The `kind.ts` of an engine declares its settings, and loads on demand the code that takes them.
  const settings = /^import type \{[^}]*\} from '\.\/kind\.ts'$/gm
  const files = sourceFiles('node-runtime/src/daemon', /\.ts$/)
  const imports = files.map(
    ({ path, text }) => [path, filesImportedBy({ path, text: text.replace(settings, '') })] as const,
  )
  expect(files.length).toBeGreaterThan(100)
  expect(circlesIn(new Map(imports))).toEqual([])
})

test('the search for circles finds one', () => {
  const imports = new Map([
    ['a', ['b']],
    ['b', ['c', 'd']],
    ['c', []],
    ['d', ['a']],
  ])
  expect(circlesIn(imports)).toEqual([['a', 'b', 'd', 'a']])
})

function layerAt(path: string): string | undefined {
  return [...LAYERS].find(([, layer]) => path.startsWith(layer.path))?.[0]
}

function reachedFrom(name: string): Set<string> {
  return new Set([name, ...LAYERS.get(name)!.imports.flatMap((other) => [...reachedFrom(other)])])
}

/** Each as a walk that ends where it began. */
function circlesIn(imports: ReadonlyMap<string, readonly string[]>): string[][] {
  const circles: string[][] = []
  const done = new Set<string>()
  const walk = (path: string, way: readonly string[]): void => {
    const before = way.indexOf(path)
    if (before >= 0) circles.push([...way.slice(before), path])
    if (before >= 0 || done.has(path)) return
    for (const next of imports.get(path) ?? []) walk(next, [...way, path])
    done.add(path)
  }
  for (const path of imports.keys()) walk(path, [])
  return circles
}

function workspaceOf(from: string, specifier: string): string | undefined {
  if (specifier.startsWith('.')) return posix.join(posix.dirname(from), specifier).split('/')[0]
  return Object.entries(WORKSPACE_OF_PACKAGE).find(([name]) => specifier.startsWith(`${name}/`))?.[1]
}
