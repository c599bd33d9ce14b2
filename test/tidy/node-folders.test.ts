/** The folders of `core/node` keep to the table of layers in its SPEC.md. */
import { expect, test } from 'vitest'
import { codeOnly, importsOf, sourceFiles } from './source-files.ts'

const NODE = 'shared/src/core/node'
const layers = [...sourceFiles(NODE, /SPEC\.md$/)[0]!.text.matchAll(/^\| `(\w+)\/` \|[^|]*\|([^|]*)\|$/gm)].map(
  ([, folder, writes]) => ({ folder: folder!, writes: writes!.match(/\w+/g) ?? [] }),
)
const folderOf = (path: string) => /^(\w+)\//.exec(path.slice(NODE.length + 1))?.[1]
const files = sourceFiles(NODE, /\.ts$/).filter(({ path }) => path !== `${NODE}/current-step.ts`)

/** The fields of `NodeState` that this code writes; `?` for a write that does not name exactly one. */
function written(text: string): string[] {
  const code = codeOnly(text)
  const bySetter = code.matchAll(/\bset(?!Timer|ConsensusTimer)([A-Z]\w*)\(\s*step\b/g)
  const direct = code.matchAll(/\.state = (?:\{ \.\.\.step\.state, (\w+)(?:: [^,\n]*)? \}$)?/gm)
  return [...bySetter, ...direct].map(([, field]) => field?.toLowerCase() ?? '?')
}

test('each field of the state of a node is written by its folder only', () => {
  const writers = files.flatMap(({ path, text }) => written(text).map((field) => `${folderOf(path) ?? path}: ${field}`))
  const owners = layers.flatMap(({ folder, writes }) => writes.map((field) => `${folder}: ${field}`))
  expect(new Set(writers)).toEqual(new Set(owners))
  const fields = layers.flatMap(({ writes }) => writes)
  expect(fields).toEqual([...new Set(fields)])
})

test('a folder of the node imports only those above it, types excepted', () => {
  const rank = (folder: string | undefined) => layers.findIndex((layer) => layer.folder === folder)
  const upward = files.flatMap(({ path, text }) =>
    importsOf(text)
      .filter(
        ({ specifier, typeOnly }) => !typeOnly && rank(/^\.\.\/(\w+)\//.exec(specifier)?.[1]) > rank(folderOf(path)),
      )
      .filter(() => folderOf(path) !== undefined)
      .map(({ specifier }) => `${path} imports ${specifier}`),
  )
  expect(upward).toEqual([])
})
