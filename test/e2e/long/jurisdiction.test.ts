/** Deploys of the real Worker, with changing settings, also over the databases of releases. workerd has no jurisdictions, so the main module adds them as Cloudflare documents them. */
import { once } from 'node:events'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { MiniflareOptions } from 'miniflare'
import { describe, expect, test } from 'vitest'
import { bundledWorker } from '../../../node-runtime/src/operator/control-plane/bundled-worker.ts'
import { checkDeployed } from '../../../node-runtime/src/operator/control-plane/check-deployed.ts'
import { miniflareOptions } from '../../../node-runtime/src/operator/control-plane/miniflare-options.ts'
import { startWorkerd } from '../../../node-runtime/src/operator/control-plane/workerd.ts'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { openSession } from '../../support/connections/authority-session.ts'
import { ANSWERED, unpackPart } from '../../support/released/folders.ts'
import { readPacked, unpackFolder } from '../../support/released/packed.ts'
import { LAST_RELEASE, releasedPath } from '../../support/released/releases.ts'
import { AUTHORITY, C1, GENESIS } from '../../support/samples/fixed-network.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'
import { runBaton } from '../../unit/cli/run-baton.ts'

/**
 * The same name is another object in each jurisdiction. `SILENT` names one whose objects fail. Without `FEDRAMP`, the account is
 * refused there. With `OBJECTS`, the objects still run that script, and with `OBJECTS_KEY` that key.
 */
const withJurisdictions = (variables: Record<string, string>) => `
import * as baton from './baton.js'
import * as objects from './${variables.OBJECTS === undefined ? 'baton' : 'objects'}.js'
import genesis from './genesis.json'
import site from './site.txt'
const variables = ${JSON.stringify({ ...variables, OBJECTS: undefined })}
const failing = { use: () => Promise.reject(new Error('internal error')) }
const fedramp = {
  refused: failing,
  hangs: { use: () => new Promise(() => {}) },
  busy: { use: () => Promise.reject(Object.assign(new Error('overloaded'), { overloaded: true })) },
}[variables.FEDRAMP ?? 'refused']
const troubled = { fedramp, [variables.SILENT]: failing }
const placed = (namespace) => ({
  getByName: (name) => namespace.getByName(name),
  jurisdiction(place) {
    if (!['eu', 'us', 'fedramp'].includes(place)) throw new TypeError('Invalid jurisdiction')
    return { getByName: (name) => troubled[place] ?? namespace.getByName(place + ':' + name) }
  },
})
const wrap = (env) => ({ ...env, ...variables, CLUSTER_AUTHORITY: placed(env.CLUSTER_AUTHORITY), NETWORK_DIRECTORY: placed(env.NETWORK_DIRECTORY) })
const ofObject = (env) => ({ ...wrap(env), AUTHORITY_KEY: variables.OBJECTS_KEY ?? env.AUTHORITY_KEY })
export class ClusterAuthority extends objects.ClusterAuthority { constructor(context, env) { super(context, ofObject(env)) } }
export class NetworkDirectory extends objects.NetworkDirectory { constructor(context, env) { super(context, ofObject(env)) } }
export default { fetch: (request, env, context) => baton.default.fetch(request, wrap(env), context) }
for (const part of [baton, objects]) part.deployWith({ genesis, authorityChanges: '', site })
`

const present = await bundledWorker()
const SERVES = [200, 200, 200]

/** One Worker's name: its databases stay from deploy to deploy. */
function workerOf(genesis: string, authorityKeyJwk: string) {
  const databases = join(temporaryFolder(), 'databases')
  async function during<T>(variables: Record<string, string>, use: (url: string) => Promise<T>) {
    const network = { genesis, authorityChanges: '', site: variables.site }
    const options = miniflareOptions({
      port: 0,
      script: present,
      databases,
      network,
      authorityKeyJwk,
      onLog() {},
    }) as MiniflareOptions & {
      workers: [{ config: { manifest: { modules: object } } }]
    }
    Object.assign(options.workers[0].config.manifest.modules, {
      'index.js': { type: 'esm', contents: withJurisdictions(variables) },
      'objects.js': { type: 'esm', contents: variables.OBJECTS ?? 'export {}' },
    })
    const workerd = await startWorkerd(options, 60_000)
    try {
      return await use(`http://127.0.0.1:${workerd.port}`)
    } finally {
      await workerd.stop()
    }
  }
  return { during, databases }
}

/**
 * A deploy returns the status, or the message, of a registry, the directory and `/healthz`.
 * @param stored the folder of the release with the databases to begin with
 */
function deployment(release = LAST_RELEASE, stored?: string) {
  const home = temporaryFolder()
  const genesis = readFileSync(join(unpackPart(release, 'control-plane', home), 'genesis.json'), 'utf8')
  const { during, databases } = workerOf(
    genesis,
    readFileSync(join(unpackPart(release, 'keys', home), 'authority.key.json'), 'utf8'),
  )
  if (stored !== undefined) unpackFolder(releasedPath(release, stored), databases)
  const base = `/v1/networks/${JSON.parse(genesis).network}`
  const ask = async (url: string) => {
    const said: (number | string)[] = []
    for (const path of [`${base}/clusters/c1/health`, `${base}/masters`, '/healthz']) {
      const answer = await fetch(`${url}${path}`)
      const { error, message } = (await answer.json()) as Record<string, string>
      said.push(answer.ok ? answer.status : `${error}: ${message}`)
    }
    return said
  }
  return (variables: Record<string, string>) => during(variables, ask)
}

const refused = (text: RegExp) => SERVES.map(() => expect.stringMatching(text))

test('[CP8] a jurisdiction that is changed or removed is refused, again and again, until the first one is back', async () => {
  const deploy = deployment()
  expect(await deploy({ JURISDICTION: 'eu' })).toEqual(SERVES)
  for (const JURISDICTION of ['us', '', 'us'])
    expect(await deploy({ JURISDICTION })).toEqual(refused(/^CONFIG_INVALID: .* set JURISDICTION = "eu"/))
  expect(await deploy({ JURISDICTION: 'eu', SILENT: 'us' })).toEqual(SERVES)
}, 120_000)

test.each(ANSWERED)(
  '[CP8] a deployment of $version refuses a jurisdiction that comes with the upgrade',
  async (release) => {
    const deploy = deployment(release, 'control-plane/data/databases')
    expect(await deploy({ JURISDICTION: 'eu' })).toEqual(refused(/^CONFIG_INVALID: .* remove JURISDICTION/))
    expect(await deploy({ SILENT: 'eu' })).toEqual(SERVES)
  },
  120_000,
)

test('[CP8] a deployment that 0.3.0 has moved from us to eu stays where it is', async () => {
  const deploy = deployment(
    ANSWERED.find(({ version }) => version === '0.3.0'),
    'moved',
  )
  expect(await deploy({ JURISDICTION: 'eu' })).toEqual(SERVES)
  expect((await deploy({ JURISDICTION: 'us' })).slice(1)).toEqual(refused(/JURISDICTION = "eu"/).slice(1))
}, 120_000)

test('[CP8] a silent jurisdiction is not taken for empty', async () => {
  const deploy = deployment()
  await deploy({ JURISDICTION: 'us' })
  const unknown = expect.stringMatching(/^UNREACHABLE: it is unknown whether .* jurisdiction us/)
  expect(await deploy({ JURISDICTION: 'eu', SILENT: 'us' })).toEqual([unknown, unknown, 200])
}, 120_000)

test('[CP8] FedRAMP counts as unused if it refuses the account, but not if it is silent or overloaded', async () => {
  const deploy = deployment()
  expect(await deploy({ JURISDICTION: 'fedramp', FEDRAMP: 'works' })).toEqual(SERVES)
  const unknown = expect.stringMatching(/^UNREACHABLE: it is unknown whether .* jurisdiction fedramp/)
  for (const FEDRAMP of ['hangs', 'busy']) expect(await deploy({ FEDRAMP })).toEqual([unknown, unknown, 200])
  expect(await deploy({ FEDRAMP: 'works' })).toEqual(refused(/set JURISDICTION = "fedramp"/))
}, 120_000)

test('[CP8] the first jurisdiction serves although others are silent, and is still refused if one has the registries', async () => {
  const deploy = deployment()
  const troubled = { JURISDICTION: 'eu', FEDRAMP: 'hangs', SILENT: 'us' }
  const [unknown] = await deploy({ ...troubled, FIRST_JURISDICTION: 'none' })
  expect(unknown).toMatch(/^UNREACHABLE: .* set FIRST_JURISDICTION = "eu"/)
  expect(await deploy({ ...troubled, FIRST_JURISDICTION: 'eu' })).toEqual(SERVES)
  expect(await deploy({ FIRST_JURISDICTION: 'none' })).toEqual(refused(/set JURISDICTION = "eu"/))
}, 120_000)

describe('baton control-plane check', { timeout: 120_000 }, async () => {
  const key = await exportPrivateJwk(AUTHORITY)
  const next = await generateKeyPair()
  const genesis = { ...GENESIS, authorityKeys: [AUTHORITY.publicKey, next.publicKey] }
  const HINT = { LOCATION_HINT: 'weur' }
  const fresh = () => workerOf(JSON.stringify(genesis), key)
  const wrongAt = async (url: string) => {
    const findings = await checkDeployed(url, genesis, VERSION)
    return Object.fromEntries(findings.flatMap(({ ok, what, detail }) => (ok ? [] : [[what, detail]])))
  }

  test('[CP10] without a location, neither it nor /healthz makes an object of a new network', async () => {
    const { during, databases } = fresh()
    const files = () => globSync('**/*.sqlite', { cwd: databases }).filter((path) => /[0-9a-f]{64}/.test(path))
    expect(await during({ FIRST_JURISDICTION: 'none' }, wrongAt)).toEqual({
      location: expect.stringContaining('Set LOCATION_HINT'),
    })
    // The empty directories of the jurisdictions eu and us.
    expect(files()).toHaveLength(2)
    expect(await during(HINT, wrongAt)).toEqual({})
    expect(files()).toHaveLength(3 + genesis.clusters.length)
  })

  test('[CP10] an earlier folder needs no location', async () => {
    expect(await fresh().during({}, wrongAt)).toEqual({})
  })

  test('[CP12] objects with an earlier version or key serve beside a new Worker, and are named', async () => {
    const stale = (text: string) => ({
      directory: expect.stringContaining(text),
      registries: expect.stringContaining(text),
    })
    const withSession = async (url: string) => {
      const { socket } = await openSession(url, C1)
      socket.close()
      return wrongAt(url)
    }
    const OBJECTS = String(readPacked(releasedPath(LAST_RELEASE, 'worker.js')))
    expect(await fresh().during({ ...HINT, OBJECTS }, withSession)).toEqual(stale(`runs ${LAST_RELEASE.version}`))
    const OBJECTS_KEY = await exportPrivateJwk(next)
    expect(await fresh().during({ ...HINT, OBJECTS_KEY }, wrongAt)).toEqual(
      stale(`signs with the key ${next.publicKey}`),
    )
  })

  /** A proxy that passes GET requests on. It passes WebSockets on after `upgradeAfterMs`, or refuses them. */
  async function behindProxy(url: string, upgradeAfterMs: number | null) {
    const proxy = createServer(async ({ method, url: path }, response) => {
      if (method !== 'GET') return void response.writeHead(403).end()
      const answer = await fetch(`${url}${path}`)
      response.writeHead(answer.status).end(await answer.text())
    })
    proxy.on('upgrade', async ({ url: path, headers }, socket) => {
      if (upgradeAfterMs === null) return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')
      await sleep(upgradeAfterMs)
      const onward = connect(Number(new URL(url).port), '127.0.0.1')
      const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
      onward.write(`GET ${path} HTTP/1.1\r\n${lines.join('')}\r\n`)
      pipeline(socket, onward, socket, () => {})
    })
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    return wrongAt(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`).finally(() => proxy.close())
  }

  test('[CP13] a proxy that stops WebSockets and POST, and a way that is too long for the timings, are wrong', async () => {
    await fresh().during(HINT, async (url) => {
      const post = expect.stringContaining('HTTP 403')
      expect(await behindProxy(url, null)).toEqual({ post, session: expect.stringMatching(/HTTP 403.*WebSockets/) })
      const far = expect.stringMatching(
        /too long for the timings of c1.*: without the distance between the sites, the preset wan fits$/,
      )
      expect(await behindProxy(url, 400)).toEqual({ post, 'round trip': far })
    })
  })
})

test('[CP9] a jurisdiction, a location or a site that cannot be used is an error that names it', async () => {
  const deploy = deployment()
  expect(await deploy({ JURISDICTION: 'EU' })).toEqual(refused(/^CONFIG_INVALID: JURISDICTION = "EU" cannot be used/))
  expect(await deploy({ LOCATION_HINT: 'europe' })).toEqual(refused(/^CONFIG_INVALID: LOCATION_HINT = "europe"/))
  await expect(deploy({ site: 'Site X' })).rejects.toThrow()

  const folder = unpackPart(LAST_RELEASE, 'control-plane', temporaryFolder())
  writeFileSync(join(folder, 'site.txt'), 'Site X\n')
  const run = await runBaton(['control-plane', 'run', folder, '--authority-key', 'none'])
  expect(run.stdout + run.stderr).toContain('site.txt does not have the name of a site')
  expect(await runBaton(['control-plane', 'write', folder, '--site', 'x'])).toMatchObject({ status: 0 })
  expect(readFileSync(join(folder, 'site.txt'), 'utf8')).toBe('x\n')
}, 120_000)
