import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readFounding } from '../../../node-runtime/src/operator/network/founding/founding.ts'
import { baton } from '../../support/e2e/command.ts'
import { keyOf, member } from '../network/member-files.ts'

test('[LE38] a founding takes the module of the application, and each member is shown its hash', async () => {
  const module = join(import.meta.dirname, '../../../node-runtime/samples/shipments/shipments-1.mjs')
  const folder = mkdtempSync(join(tmpdir(), 'baton-founding-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [files, out] = [['c1', 'c2'].map((name) => join(folder, name)), join(folder, 'out')]
  for (const file of files) writeFileSync(file, JSON.stringify(await member(basename(file))))
  const terms = [
    '--authority-url',
    'https://baton.example.org',
    `--authority-public-key=${(await keyOf('authority')).publicKey}`,
  ]
  expect(await baton('network', 'assemble', ...files, ...terms, '--out', out, '--application', module)).toMatchObject({
    status: 0,
  })
  const hash = createHash('sha256').update(readFileSync(module)).digest('hex')
  expect((await readFounding(out)).genesis).toMatchObject({ application: 'shipments', module: hash })
  expect((await baton('network', 'review', out, '--member', files[0]!)).output).toContain(hash)
})
