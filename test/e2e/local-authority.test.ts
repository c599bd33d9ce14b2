import type { ChildProcess } from 'node:child_process'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import type { UnixMs } from '@baton/shared/base/ids'
import type { NodeView } from '@baton/shared/formats/registry-view'
import { signStatement } from '@baton/shared/trust/statements'
import { afterAll, beforeAll, expect, test } from 'vitest'
import nodeManifest from '../../node-runtime/package.json' with { type: 'json' }
import {
  type LocalAuthority,
  type LocalAuthorityOptions,
  startLocalAuthority,
} from '../../node-runtime/src/operator/control-plane/local-authority.ts'
import { COMPATIBILITY_DATE } from '../../node-runtime/src/operator/control-plane/miniflare-options.ts'
import { freePorts } from '../../node-runtime/src/trial/local-network/free-ports.ts'
import manifest from '../../package.json' with { type: 'json' }
import { openSession } from '../support/connections/authority-session.ts'
import { AUTHORITY, C1, GENESIS, NETWORK, OWNER_C1, PAYLOADS } from '../support/samples/fixed-network.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-authority-'))
const running: LocalAuthority[] = []
/** Every workerd that this process has started, whichever code started it. */
const workerds: ChildProcess[] = []
const see = (message: unknown) => {
  const { process } = message as { readonly process: ChildProcess }
  process.once('spawn', () => process.spawnargs[1] === 'serve' && workerds.push(process))
}

beforeAll(() => subscribe('child_process', see))
afterAll(async () => {
  for (const authority of running) await authority.stop()
  unsubscribe('child_process', see)
  rmSync(folder, { recursive: true, force: true })
})

test('leaves the signal handlers of the process unchanged', async () => {
  const listeners = () => ['SIGINT', 'SIGTERM', 'SIGHUP'].map((signal) => process.listeners(signal as NodeJS.Signals))
  const before = listeners()
  const authority = await start(await optionsIn(folder))
  expect(listeners()).toEqual(before)
  await authority.stop()
})

test('[RG8] a killed control plane that is started again has its registry, on the same folder and port', async () => {
  const options = await optionsIn(folder)
  const before = workerds.length
  const first = await start(options)
  const { socket } = await openSession(first.url, C1)
  const closed = once(socket, 'close')
  process.kill(first.pid, 'SIGKILL')
  await closed

  const second = await start(options)
  expect(workerds.slice(before).map(({ pid }) => pid)).toEqual([first.pid, second.pid])
  const reader = { ...PAYLOADS.accessToken, audience: 'registry', expiresAt: (Date.now() + 60_000) as UnixMs } as const
  const headers = { authorization: `Bearer ${await signStatement('accessToken', reader, OWNER_C1.privateKey)}` }
  const answer = await fetch(`${second.url}/v1/networks/${NETWORK}/clusters/${C1}`, { headers })
  const { state } = (await answer.json()) as { state: { epoch: number; members: NodeView[] } }
  expect(state).toMatchObject({ epoch: 1, master: 'c1-a', syncSet: ['c1-a'] })
  expect(state.members).toHaveLength(1)

  await expect(startLocalAuthority(options)).rejects.toMatchObject({ code: 'PORT_TAKEN' })
  await second.stop()
  await expect(fetch(second.url)).rejects.toThrow()
})

test('a killed control plane is not restarted automatically, and this process continues', async () => {
  const authority = await start(await optionsIn(folder))
  const before = workerds.length
  const { socket } = await openSession(authority.url, C1)
  const closed = once(socket, 'close')
  process.kill(authority.pid, 'SIGKILL')
  await closed
  // As long as one start takes, so that an automatic restart would have been seen.
  await (await start(await optionsIn(join(folder, 'other')))).stop()
  expect(workerds).toHaveLength(before + 1)
  await expect(fetch(authority.url)).rejects.toThrow()
  await authority.stop()
})

test('uses the same versions as the repository', () => {
  expect(nodeManifest.optionalDependencies).toEqual(manifest.optionalDependencies)
  const wrangler = readFileSync(join(import.meta.dirname, '../../wrangler.toml'), 'utf8')
  expect(wrangler).toContain(`compatibility_date = "${COMPATIBILITY_DATE}"`)
})

async function optionsIn(persistFolder: string): Promise<LocalAuthorityOptions> {
  const [port] = await freePorts(1)
  return { port: port!, persistFolder, genesis: GENESIS, authorityKeyJwk: await exportPrivateJwk(AUTHORITY) }
}

async function start(options: LocalAuthorityOptions): Promise<LocalAuthority> {
  const authority = await startLocalAuthority(options)
  running.push(authority)
  return authority
}
