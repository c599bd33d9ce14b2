/** The two commands of the README, with nothing that only a developer's machine has. This test needs root, to become another user. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runCommand } from '../../checks/command.ts'
import { HOLDER } from '../../checks/lock.ts'
import { toolPath } from '../../checks/tools.ts'
import { ROOT } from '../../tidy/source-files.ts'

const LIMIT_MS = 600_000
/** How this machine reaches the package registry. */
const OF_NETWORK = /^(NODE_EXTRA_CA_CERTS|(https?|no)_proxy)$/i

const folder = mkdtempSync(join(tmpdir(), 'baton-stranger-'))
const at = (path: string) => join(folder, path)
const shell = (script: string, ...args: string[]) =>
  execFileSync('sh', ['-ec', script, 'sh', ...args], { cwd: ROOT, encoding: 'utf8' }).trim()

beforeAll(() => {
  for (const name of ['my baton', 'home', 'bin', 'tmp']) mkdirSync(at(name))
  shell('git ls-files -z --cached --others --exclude-standard | tar -c --null -T - | tar -x -C "$1"', at('my baton'))
  shell('cp -a "$1" "$2"', toolPath('node-18'), at('old'))
  const basics = shell('dpkg -L coreutils').match(/^(\/usr)?\/bin\/.+/gm)!
  for (const program of [...basics, '/bin/sh', at('old/.bin/node'), at('old/.bin/npm')])
    symlinkSync(program, at(`bin/${basename(program)}`))
  shell('chown -hR nobody: "$1"', folder)
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test.each([
  ['npm start -- --once', /^verdict: true$/m],
  ['npm test', /^\d{4,} passed, 0 failed$/m],
])(
  '`%s` passes in a source archive, not as root, with an empty home, a bare PATH and Node 18.0',
  { timeout: LIMIT_MS + 10_000 },
  async (line, end) => {
    const env = {
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => OF_NETWORK.test(name) || name === HOLDER)),
      npm_config_registry: shell('npm config get registry'),
      PATH: at('bin'),
      HOME: at('home'),
      TMPDIR: at('tmp'),
      NODE_ENV: 'production',
    }
    const asStranger = [shell('command -v setpriv'), '--reuid=nobody', '--regid=nogroup', '--clear-groups']
    const { problem, output } = await runCommand([...asStranger, ...line.split(' ')], {
      cwd: at('my baton'),
      env,
      limitMs: LIMIT_MS,
      shown: false,
    })
    expect(problem, output).toBeNull()
    expect(output).toMatch(end)
    expect(output).not.toMatch(/Warning:|:warn\]/)
  },
)
