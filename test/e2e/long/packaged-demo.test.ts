import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ENV, installPackage, run } from '../../support/e2e/installed-package.ts'

/** As for the other runs of the demo: the limit leaves time for busy machines. */
const RUN_MS_MAX = 360_000

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-package-'))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('[PKG4] the installed package runs the demo, with a control plane, without a further step', {
  timeout: RUN_MS_MAX,
}, async () => {
  const { baton } = await installPackage(folder)
  const cases = ['--case', 'master-killed', '--case', 'site-silent']
  const { stdout } = await run(baton, ['demo', '--once', '--json', ...cases], {
    cwd: folder,
    env: ENV,
  })
  expect(JSON.parse(stdout.trim().split('\n').at(-1)!)).toMatchObject({ verdict: 'true' })
})
