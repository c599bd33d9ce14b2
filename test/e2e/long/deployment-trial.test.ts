/** `baton control-plane check --trial` against `wrangler dev`. Its PATH has no real `npx`, so that nothing can reach an account. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'

const BATON = batonScript()
const LOCAL_WRANGLER = join(import.meta.dirname, '../../support/e2e/local-wrangler.ts')
const TRIAL = ['--trial', '--location', 'weur', '--preset', 'metro']
/** Wrangler then asks for no update, and downloads nothing. */
const OFFLINE = { WRANGLER_HIDE_BANNER: 'true', CLOUDFLARE_CF_FETCH_ENABLED: 'false' }

async function start(options: readonly string[], more: Record<string, string> = {}) {
  const home = temporaryFolder()
  const [bin, account, temporary] = ['bin', 'account', 'tmp'].map((name) => join(home, name)) as [
    string,
    string,
    string,
  ]
  for (const folder of [bin, account, temporary]) mkdirSync(folder)
  symlinkSync('/bin/sh', join(bin, 'sh'))
  const npx = `#!/bin/sh\nexec '${process.execPath}' '${LOCAL_WRANGLER}' "$@"\n`
  writeFileSync(join(bin, 'npx'), npx, { mode: 0o755 })
  const port = String((await freePorts(1))[0])
  const env = { PATH: bin, HOME: home, TMPDIR: temporary, ACCOUNT: account, ACCOUNT_PORT: port, ...OFFLINE, ...more }
  const child = spawn(process.execPath, [BATON, 'control-plane', 'check', ...options], { cwd: home, env })
  const said = { output: '', errors: '' }
  child.stdout.on('data', (text) => (said.output += text))
  child.stderr.on('data', (text) => (said.errors += text))
  const workers = () => readdirSync(account).filter((name) => name.endsWith('.pid'))
  const ended = once(child, 'close').then(([status]) => ({
    status,
    ...said,
    calls: existsSync(join(account, 'calls')) ? readFileSync(join(account, 'calls'), 'utf8') : '',
    left: [...workers(), ...readdirSync(temporary).filter((name) => name.startsWith('baton-trial'))],
  }))
  onTestFinished(() => {
    child.kill('SIGKILL')
    for (const file of workers()) process.kill(-Number(readFileSync(join(account, file), 'utf8')), 'SIGKILL')
  })
  return { child, said, ended }
}

test('[CP14] a trial fails a cluster over, deploys again under load, and removes what it has made', async () => {
  const { ended } = await start([...TRIAL, '--yes'], { WRANGLER_CI_OVERRIDE_NAME: 'the-real-one' })
  const trial = await ended
  expect(trial, trial.output + trial.errors).toMatchObject({ status: 0, left: [] })
  expect(trial.calls).toMatch(/^deploy (baton-trial-\w{12})\ndeploy \1\ndelete \1\n$/)
  expect(trial.output).toMatch(
    /^ok +round trip +\d+ ms from this host: without the distance between the sites, the preset \w+ fits$/m,
  )
  expect(trial.output).toMatch(/^ok +deploy again +the nodes have new sessions, the master has stayed/m)
  const failoverMs = Number(/^ok +failover .* waited (\d+) ms$/m.exec(trial.output)?.[1])
  expect(failoverMs).toBeGreaterThan(0)
  console.log(trial.output)
})

test('[CP14] a trial that is interrupted during a deploy still deletes its Worker', async () => {
  const { child, said, ended } = await start([...TRIAL, '--yes'])
  await expect.poll(() => said.errors, { timeout: 60_000 }).toContain('trying: deploy')
  child.kill('SIGTERM')
  const calls = expect.stringMatching(/^deploy (\S+)\ndelete \1\n$/)
  expect(await ended).toMatchObject({ status: 143, calls, left: [] })
})

test('[CP14] a deploy that the account refuses ends the trial with the cause', async () => {
  const refusal = 'You need to register a workers.dev subdomain.'
  const trial = await (await start([...TRIAL, '--yes'], { ACCOUNT_REFUSES: refusal })).ended
  expect(trial).toMatchObject({ status: 69, errors: expect.stringContaining(refusal), left: [] })
  expect(trial.output).toMatch(/^WRONG +deploy .*\nWRONG +removed .*npx wrangler delete --name baton-trial-\w+\n$/)
})

test.each([
  [TRIAL, 65, 'needs a confirmation'],
  [['--trial', '--yes'], 65, '--trial needs --location'],
  [[...TRIAL, '--yes', 'http://127.0.0.1:1'], 64, 'either the address'],
  [[], 64, 'either the address'],
])('[CP14] with %j, nothing is made', async (options, status, why) => {
  const trial = await (await start(options)).ended
  expect(trial).toMatchObject({ status, errors: expect.stringContaining(why), calls: '', left: [] })
})
