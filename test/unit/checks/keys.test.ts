import { expect, test } from 'vitest'
import { Tree } from '../../checks/full/tree.ts'
import { SmallProject } from './small-project.ts'

const UNITS = { a: 'test/a.test.ts', b: 'test/b.test.ts', fuzz: 'node test/fuzz/start.ts --seed SEED' }
const FILES = {
  'vitest.config.ts': "import './test/settings.ts'",
  'test/settings.ts': '',
  'test/a.test.ts': "// See 'docs/page.md'.\nimport './support/near.ts'\nspawn(join(folder, 'programs', 'child.ts'))",
  'test/b.test.ts': "readFileSync(join(ROOT, 'docs/page.md'))",
  'test/support/near.ts': "import '../far.ts'",
  'test/far.ts': '',
  'test/programs/child.ts': '',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the text of a program
  'test/fuzz/start.ts': 'await import(`./targets/${name}.ts`)',
  'test/fuzz/targets/csv.ts': '',
  'test/golden/bytes.json': '',
  'docs/page.md': '',
}

test.each([
  ['src/product.ts', 'a b fuzz'],
  ['src/not-yet-added.ts', 'a b fuzz'],
  ['package.json', 'a b fuzz'],
  ['test/settings.ts', 'a b fuzz'],
  ['test/golden/bytes.json', 'a b fuzz'],
  ['test/checks/full/run-units.ts', 'a b fuzz'],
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
])('a change of %s voids the results of "%s"', (path, voided) => {
  const project = new SmallProject(FILES)
  const before = new Tree(project.root)
  project.write(path, 'changed')
  const after = new Tree(project.root)
  const changed = Object.entries(UNITS).filter(([, unit]) => before.keyOf(unit) !== after.keyOf(unit))
  expect(changed.map(([name]) => name).join(' ')).toBe(voided)
  expect(after.seed === before.seed).toBe(!/^src|^package/.test(path))
})

test('another folder with the same files has the same keys, and a deleted file changes them', () => {
  const [one, other] = [new SmallProject(FILES), new SmallProject(FILES)]
  expect(new Tree(one.root).keyOf(UNITS.a)).toBe(new Tree(other.root).keyOf(UNITS.a))
  other.remove('src/product.ts')
  expect(new Tree(one.root).keyOf(UNITS.a)).not.toBe(new Tree(other.root).keyOf(UNITS.a))
})
