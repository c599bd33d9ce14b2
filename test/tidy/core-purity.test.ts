import { describe, expect, test } from 'vitest'
import { codeOnly, importedFile, importsOf, sourceFiles } from './source-files.ts'

/** What would let time, chance, the outside world or concurrency into a machine. */
const FORBIDDEN =
  /\b(Date|setTimeout|setInterval|setImmediate|queueMicrotask|fetch|process|console|performance|Promise|async|await|crypto|globalThis|Buffer|WebSocket|require)\b|\bMath\.random\b|\bimport\(/g
/** Packages that only compute. */
const PURE_PACKAGES = ['cborg', '@scure/base', 'zod']

const shared = new Map(sourceFiles('shared/src', /\.ts$/).map((file) => [file.path, file]))
/** The core, and every file whose code it runs. A set also visits what is added while it is walked. */
const running = new Set([...shared.values()].filter(({ path }) => path.startsWith('shared/src/core/')))
const packages = new Set<string>()
for (const { path, text } of running) {
  for (const { specifier } of importsOf(text).filter(({ typeOnly }) => !typeOnly)) {
    const target = importedFile(path, specifier)
    if (target === null) packages.add(specifier)
    else running.add(shared.get(target)!)
  }
}
const files = [...running]

describe('shared/src/core is pure', () => {
  test('there is a core to look at', () => {
    expect(files.length).toBeGreaterThan(5)
  })

  test('no clock, timer, chance, IO or asynchronous code', () => {
    const found = files.flatMap(({ path, text }) =>
      [...codeOnly(text).matchAll(FORBIDDEN)]
        // A property or a key of that name is not the global.
        .filter((match) => !isMember(codeOnly(text), match.index, match[0].length))
        .map((match) => `${path}: ${match[0]}`),
    )
    // It looks for the host's faster codecs of hex and base64.
    expect(found).toEqual(['shared/src/base/crypto/bytes.ts: globalThis'])
  })

  test('runs no package but those that only compute', () => {
    expect([...packages].sort()).toEqual([...PURE_PACKAGES].sort())
  })

  test('the scan itself sees what it looks for', () => {
    expect([...codeOnly("const a = Date.now() // Date\nconst b = 'fetch'").matchAll(FORBIDDEN)]).toHaveLength(1)
    expect(importsOf("import type {\n  A,\n} from './a.ts'\nimport './b.ts'\nexport * from './c.ts'")).toEqual([
      { specifier: './a.ts', typeOnly: true },
      { specifier: './c.ts', typeOnly: false },
      { specifier: './b.ts', typeOnly: false },
    ])
  })
})

function isMember(code: string, index: number, length: number): boolean {
  return /[.?]\s*$/.test(code.slice(0, index)) || /^\??:/.test(code.slice(index + length))
}
