/** Types the commands of `docs/network/firewalls.md` as printed. `sites.test.ts` has real firewalls, and `demo-cases.test.ts` a running network. */
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ManualReader } from '../../support/manual/reader.ts'

const reader = new ManualReader()
afterAll(() => reader.stop())

test('[RL7, RL8] the page makes a network with closed members, prints their rules, and runs a relay', async () => {
  await reader.start({})
  const tarball = await reader.done(
    `npm pack -w node-runtime --silent --pack-destination ${reader.folder}`,
    join(import.meta.dirname, '../../..'),
  )
  await reader.done(`npm install -g ./${tarball.trim().split('\n').at(-1)}`)
  await reader.follow('docs/network/firewalls.md', [
    { command: 'baton network firewall', shows: /It is outbound-only[\s\S]*out +c3 +relay2.example.org:7400 +a relay/ },
    { command: 'baton relay write', shows: /no secret/ },
  ])
  const health = () => fetch('http://127.0.0.1:7401/health').then((answer) => answer.json(), String)
  await expect.poll(health, { timeout: 60_000 }).toEqual({ healthy: true, problem: null, sessions: 0, streams: 0 })
})
