import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { baton } from '../../support/e2e/command.ts'
import { keyOf, member } from './member-files.ts'

test('[FO3] `network review` says in text and in JSON that a dishonest control plane can break agreement', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-review-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [c1, c2, out] = [join(folder, 'c1'), join(folder, 'c2'), join(folder, 'out')]
  writeFileSync(c1, JSON.stringify(await member('c1')))
  writeFileSync(c2, JSON.stringify(await member('c2', 'xyz', { arbiter: 'majority' })))
  const key = `--authority-public-key=${(await keyOf('authority')).publicKey}`
  await baton('network', 'assemble', c1, c2, '--authority-url', 'https://baton.example.org', key, '--out', out)

  const review = ['network', 'review', out, '--member', c2]
  expect((await baton(...review)).output).toMatch(/depend on it: c1\..*own arbiter: c2\..*CAN BREAK AGREEMENT/s)
  const { controlPlaneTrust } = JSON.parse((await baton(...review, '--json')).output)
  expect(controlPlaneTrust).toEqual({ dependent: ['c1'], ownArbiter: ['c2'], canBreakAgreement: true })
})
