/** knip finds what nothing uses (`checks/knip.jsonc`). It counts a test as a user. */
import { expect, test } from 'vitest'
import { importedFile, type SourceFile, sourceFiles } from './source-files.ts'

/** Their exports are used from outside: by programs that use the package, by Cloudflare, or by a bundler in place of another module. */
const ENTRY =
  /\/(client\/(did\/)?index|client\/web\/[\w-]+|setup\/application-module|application\/index|worker\/src\/index|no-console-files|proof\/signatures)\.ts$/
const EXPORTED = /^export (?:async )?(?:function\*?|const|class|interface|type) (\w+)/gm
const NAMED_IMPORT = /^(?:import|export) (?:type )?(?:\w+, )?\{([^}]*)\} from '([^']+)'/gm
/** `import * as name from`, `export * from` and `import()` name no export in the statement itself. */
const MODULE_IMPORT = /(?:^(?:import|export) (?:type )?\*[^']*|\bimport\(\s*)'([^']+)'/gm

const product = sourceFiles('.', /\.(tsx?|mjs)$/).filter(({ path }) => /^(shared|worker|node-runtime)\//.test(path))

const words = (text: string): string[] => text.match(/[A-Za-z_$][\w$]*/g) ?? []

/** What a file takes from other files, each as `path: name`, or as `path` for a whole module. */
function importedNames({ path, text }: SourceFile): (string | null)[] {
  const named = [...text.matchAll(NAMED_IMPORT)].flatMap(([, names, specifier]) =>
    words(names!).map((name) => `${importedFile(path, specifier!)}: ${name}`),
  )
  return [...named, ...[...text.matchAll(MODULE_IMPORT)].map(([, specifier]) => importedFile(path, specifier!))]
}

/** The exports of `exporters` that no file of `users` imports, and that their own file does not use. */
function unusedExports(exporters: readonly SourceFile[], users: readonly SourceFile[]): string[] {
  const imported = new Set(users.flatMap(importedNames))
  return exporters
    .filter(({ path }) => !imported.has(path))
    .flatMap(({ path, text }) => {
      const own = words(text.replace(/\/\*[\s\S]*?\*\//g, ''))
      return [...text.matchAll(EXPORTED)]
        .map(([, name]) => name!)
        .filter((name) => own.indexOf(name) === own.lastIndexOf(name))
        .map((name) => `${path}: ${name}`)
        .filter((name) => !imported.has(name))
    })
}

test('the product uses everything that it exports: code that only tests use lies in test/', () => {
  expect(
    unusedExports(
      product.filter(({ path }) => !ENTRY.test(`/${path}`)),
      product,
    ),
  ).toEqual([])
})
