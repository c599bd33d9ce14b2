import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ENV, installPackage, run } from '../../support/e2e/installed-package.ts'
import { ROOT } from '../../tidy/source-files.ts'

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

test('[PKG4] installed from the git URL, the last commit runs the demo', { timeout: 2 * RUN_MS_MAX }, async () => {
  const options = { cwd: mkdtempSync(join(folder, 'git-')), env: ENV }
  await run('npm', ['install', '--prefix', '.', `git+${pathToFileURL(ROOT)}`], options)
  const { stdout } = await run('node_modules/.bin/baton', ['demo', '--once', '--case', 'master-killed'], options)
  expect(stdout).toMatch(/^verdict: true$/m)
})
