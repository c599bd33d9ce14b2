import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { MUTANTS } from '../../sim/mutants/list.ts'
import { planted } from '../../sim/mutants/planting.ts'

const ROOT = join(import.meta.dirname, '../../..')

/** Finds an outdated mutant here, not after an hour of simulation. */
test.each(MUTANTS)('the source text that $name replaces exists exactly once', (mutant) => {
  for (const { file, find } of planted(mutant)) {
    const places = readFileSync(join(ROOT, file), 'utf8').split(find).length - 1
    expect(places, `${file}: ${find}`).toBe(1)
  }
})

/** A node that stops at an unknown name would count as a caught defect, and the rule would stay untested. */
test('no mutant uses a name that its file does not have', () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-mutants-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const { name, patches } of MUTANTS) {
    const texts = new Map<string, string>()
    for (const { file, find, replace } of patches) {
      const text = texts.get(file) ?? readFileSync(join(ROOT, file), 'utf8')
      texts.set(
        file,
        text.replace(find, () => replace),
      )
    }
    for (const [file, text] of texts) writeFileSync(join(folder, `${name}.${file.replaceAll('/', '.')}`), text)
  }
  const biome = createRequire(import.meta.url).resolve('@biomejs/biome/bin/biome')
  const words = ['lint', '--only=correctness/noUndeclaredVariables', '.']
  const lint = spawnSync(process.execPath, [biome, ...words], { cwd: folder, encoding: 'utf8' })
  expect(lint.status, lint.stderr).toBe(0)
})
