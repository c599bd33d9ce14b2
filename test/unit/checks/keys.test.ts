import { beforeAll, describe, expect, test } from 'vitest'
import { unitsOf } from '../../checks/full/status.ts'
import { Tree } from '../../checks/full/tree.ts'
import { FULL, LANDING, NPM_TEST, TEST_FILES } from '../../checks/sections.ts'
import { ROOT } from '../../tidy/source-files.ts'
import { PROGRAM, SmallProject } from './small-project.ts'

const UNITS = {
  a: 'test/a.test.ts',
  b: 'test/b.test.ts',
  fuzz: 'node test/fuzz/start.ts --seed SEED',
  whole: 'test/whole.test.ts',
  worker: 'test/worker/a.test.ts',
}
const FILES = {
  'vitest.config.ts': "import './test/settings.ts'\nplugin('./wrangler.toml')",
  'test/settings.ts': '',
  'test/a.test.ts': "// See 'docs/page.md'.\nimport './support/near.ts'\nspawn(join(folder, 'programs', 'child.ts'))",
  'test/b.test.ts': "readFileSync(join(ROOT, 'docs/page.md'))",
  'test/support/near.ts': "import '../far.ts'",
  'test/soak/script.ts': '',
  'test/far.ts':
    "import './soak/script.ts'\nimport '@baton/shared/core'\nimport '../node-runtime/src/store.ts'\nbuild('node-runtime/java')",
  'shared/src/core.ts': "import type { Url } from './types.ts'\nexport const url: Url = 'a//b'",
  'shared/src/types.ts': '',
  'node-runtime/src/store.ts': "scriptBeside(import.meta, 'thread')\nread('rows.csv')\nfail('docs/page.md')",
  'node-runtime/src/thread.ts': '',
  'test/whole.test.ts': "import '../node-runtime/src/build.ts'",
  'node-runtime/src/build.ts': "run('../scripts/bundle.ts')",
  'node-runtime/scripts/bundle.ts': '',
  'test/worker/a.test.ts': '',
  'wrangler.toml': 'main = "worker/src/index.ts"',
  'worker/src/index.ts': '',
  'package-lock.json': '',
  '.github/workflows/run.yml': '',
  'test/programs/child.ts': '',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the text of a program
  'test/fuzz/start.ts': 'await import(`./targets/${name}.ts`)',
  'test/fuzz/targets/csv.ts': '',
  'test/golden/bytes.json': '',
  'docs/page.md': '',
}

const ALL = Object.keys(UNITS).join(' ')

function voidedBy(path: string, text: string): string {
  const project = new SmallProject(FILES)
  const before = new Tree(project.root)
  project.write(path, text)
  const after = new Tree(project.root)
  const changed = Object.entries(UNITS).filter(([, unit]) => before.keyOf(unit) !== after.keyOf(unit))
  return changed.map(([name]) => name).join(' ')
}

test.each([
  [PROGRAM, 'b whole'],
  ['node-runtime/verifier/not-yet-added.rs', 'b whole'],
  ['shared/src/types.ts', 'b whole'],
  ['shared/src/core.ts', 'a b whole'],
  ['node-runtime/src/thread.ts', 'a b whole'],
  ['node-runtime/src/load/rows.csv', 'a b whole'],
  ['node-runtime/java/Client.java', 'a b whole'],
  ['worker/src/index.ts', 'b whole worker'],
  ['package-lock.json', ALL],
  ['test/settings.ts', 'a b whole worker'],
  ['test/golden/bytes.json', ALL],
  ['test/soak/scripts/new.txt', 'a'],
  ['test/model/spec/new.qnt', ''],
  ['test/checks/full/run-units.ts', ALL],
  ['.github/workflows/run.yml', ''],
  ['test/checks/sections.ts', ''],
  ['.ci/results.jsonl.orig', ''],
  ['test/a.test.ts', 'a'],
  ['test/far.ts', 'a'],
  ['test/programs/child.ts', 'a'],
  ['test/fuzz/targets/csv.ts', 'fuzz'],
  ['test/fuzz/targets/new.ts', 'fuzz'],
  ['docs/page.md', 'b'],
  ['test/new.test.ts', ''],
  ['.ci/results.jsonl', ''],
  ['signing-key', ''],
])('a key covers only the code that the unit runs: a change of %s voids "%s"', (path, voided) => {
  expect(voidedBy(path, 'changed')).toBe(voided)
})

test.each([
  ['/** Why. */\nexport const url: string =\n  /* how */ "a//b" // what', ''],
  ["export const url = 'a//c'", 'a b whole'],
  ['export const = syntax error', 'a b whole'],
])('a key covers no comments, types or layout: %j voids "%s"', (text, voided) => {
  expect(voidedBy('shared/src/core.ts', text)).toBe(voided)
})

test('another folder with the same files has the same keys, and a deleted file changes them', () => {
  const [one, other] = [new SmallProject(FILES), new SmallProject(FILES)]
  expect(new Tree(one.root).keyOf(UNITS.a)).toBe(new Tree(other.root).keyOf(UNITS.a))
  other.remove('shared/src/core.ts')
  expect(new Tree(one.root).keyOf(UNITS.a)).not.toBe(new Tree(other.root).keyOf(UNITS.a))
})

/** Programs that no test and no command of a check starts. */
const OTHER_PROGRAMS = [
  'vitest.config.ts',
  'test/checks/main.ts',
  'test/bench/availability.ts',
  'test/console/measure.ts',
  'test/console/picture.ts',
  'test/support/released/make-data.ts',
  'test/support/released/make-programs.ts',
  'test/support/samples/sealed-vectors.ts',
]

describe('in this repository', () => {
  let tree: Tree
  beforeAll(() => {
    tree = new Tree(ROOT)
  }, 120_000)
  const filesOf = (wanted: string) =>
    unitsOf(FULL).flatMap(({ name, part }) => (part === wanted ? tree.inputsOf(name).files : []))

  test('a changed message of the CLI does not void the simulator', () => {
    expect(filesOf('simulator').filter((path) => path.startsWith('node-runtime/src/cli/'))).toEqual([])
  })

  test.each([
    ['simulator', 'shared/src/core/node/machine.ts'],
    ['model', 'shared/src/core/mastership/signer/sign-gate.ts'],
    ['model', 'test/model/spec/restore.qnt'],
    ['soak', 'test/soak/scripts/short.txt'],
    ['signatures', 'node-runtime/verifier/src/lib.rs'],
    ['speed', 'node-runtime/src/daemon/store/flush-thread.ts'],
    ['kubernetes', 'node-runtime/scripts/release/images.ts'],
  ])('the keys of the part %s cover %s', (part, path) => {
    expect(filesOf(part)).toContain(path)
  })

  test('a test or a command reaches all code under test/, so that a change of it voids a result', () => {
    const words = unitsOf([...NPM_TEST, ...LANDING, ...FULL]).flatMap(({ name }) => name.split(' '))
    const used = new Set(tree.usedBy([...TEST_FILES, ...words, ...OTHER_PROGRAMS]))
    expect(tree.testCode.filter((file) => !used.has(file) && !file.endsWith('.d.ts'))).toEqual([])
  })
})
