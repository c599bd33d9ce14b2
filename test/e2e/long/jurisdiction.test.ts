/** Deploys of the real Worker, also of released ones, with changing settings. workerd has no jurisdictions, so the main module adds them as Cloudflare documents them. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { MiniflareOptions } from 'miniflare'
import { describe, expect, test } from 'vitest'
import { bundledWorker } from '../../../node-runtime/src/operator/control-plane/bundled-worker.ts'
import { miniflareOptions } from '../../../node-runtime/src/operator/control-plane/miniflare-options.ts'
import { startWorkerd } from '../../../node-runtime/src/operator/control-plane/workerd.ts'
import { ANSWERED, unpackPart } from '../../support/released/folders.ts'
import { readPacked } from '../../support/released/packed.ts'
import { releasedPath } from '../../support/released/releases.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'
import { runBaton } from '../../unit/cli/run-baton.ts'

/** The same name is another object in each jurisdiction. `SILENT` names one whose objects fail. Without `FEDRAMP`, the account is refused there. */
const withJurisdictions = (variables: object) => `
import * as baton from './baton.js'
import genesis from './genesis.json'
import site from './site.txt'
const variables = ${JSON.stringify(variables)}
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
export class ClusterAuthority extends baton.ClusterAuthority { constructor(context, env) { super(context, wrap(env)) } }
export class NetworkDirectory extends baton.NetworkDirectory { constructor(context, env) { super(context, wrap(env)) } }
export default { fetch: (request, env, context) => baton.default.fetch(request, wrap(env), context) }
baton.deployWith({ genesis, authorityChanges: '', site })
`

const present = await bundledWorker()
const SERVES = [200, 200, 200]

/** One Worker's name: its databases stay from deploy to deploy. A deploy returns the status, or the message, of a registry, the directory and `/healthz`. */
function deployment(release = ANSWERED.at(-1)!) {
  const home = temporaryFolder()
  const genesis = readFileSync(join(unpackPart(release, 'control-plane', home), 'genesis.json'), 'utf8')
  const authorityKeyJwk = readFileSync(join(unpackPart(release, 'keys', home), 'authority.key.json'), 'utf8')
  const base = `/v1/networks/${JSON.parse(genesis).network}`
  return async (variables: Record<string, string>, script = present) => {
    const network = { genesis, authorityChanges: '', site: variables.site }
    const worker = { port: 0, script, databases: join(home, 'databases'), network, authorityKeyJwk, onLog() {} }
    const options = miniflareOptions(worker) as MiniflareOptions & {
      workers: [{ config: { manifest: { modules: object } } }]
    }
    const main = { type: 'esm', contents: withJurisdictions(variables) }
    Object.assign(options.workers[0].config.manifest.modules, { 'index.js': main })
    const workerd = await startWorkerd(options, 60_000)
    try {
      const said: (number | string)[] = []
      for (const path of [`${base}/clusters/c1`, `${base}/masters`, '/healthz']) {
        const answer = await fetch(`http://127.0.0.1:${workerd.port}${path}`)
        const { error, message } = (await answer.json()) as Record<string, string>
        said.push(answer.ok ? answer.status : `${error}: ${message}`)
      }
      return said
    } finally {
      await workerd.stop()
    }
  }
}

const refused = (text: RegExp) => SERVES.map(() => expect.stringMatching(text))

test('[CP8] a jurisdiction that is changed or removed is refused, again and again, until the first one is back', async () => {
  const deploy = deployment()
  expect(await deploy({ JURISDICTION: 'eu' })).toEqual(SERVES)
  for (const JURISDICTION of ['us', '', 'us'])
    expect(await deploy({ JURISDICTION })).toEqual(refused(/^CONFIG_INVALID: .* set JURISDICTION = "eu"/))
  expect(await deploy({ JURISDICTION: 'eu', SILENT: 'us' })).toEqual(SERVES)
}, 120_000)

describe.each(ANSWERED)('a deployment of $version', { timeout: 120_000 }, (release) => {
  const released = String(readPacked(releasedPath(release, 'worker.js')))

  test('[CP8] refuses a jurisdiction that comes with the upgrade', async () => {
    const deploy = deployment(release)
    expect(await deploy({}, released)).toEqual(SERVES)
    expect(await deploy({ JURISDICTION: 'eu' })).toEqual(refused(/^CONFIG_INVALID: .* remove JURISDICTION/))
    expect(await deploy({ SILENT: 'eu' })).toEqual(SERVES)
  })
})

test('[CP8] a deployment that 0.3.0 has moved stays where it is, and unknown is not taken for empty', async () => {
  const deploy = deployment()
  // Later versions refuse the move.
  const released = String(readPacked(releasedPath(ANSWERED.find(({ version }) => version === '0.3.0')!, 'worker.js')))
  await deploy({ JURISDICTION: 'us' }, released)
  const unknown = expect.stringMatching(/^UNREACHABLE: it is unknown whether .* jurisdiction us/)
  expect(await deploy({ JURISDICTION: 'eu', SILENT: 'us' })).toEqual([unknown, unknown, 200])
  await deploy({ JURISDICTION: 'eu' }, released)
  expect(await deploy({ JURISDICTION: 'eu' })).toEqual(SERVES)
  expect((await deploy({ JURISDICTION: 'us' })).slice(1)).toEqual(refused(/JURISDICTION = "eu"/).slice(1))
}, 120_000)

test('[CP8] FedRAMP counts as unused if it refuses the account, but not if it is silent or overloaded', async () => {
  const deploy = deployment()
  expect(await deploy({ JURISDICTION: 'fedramp', FEDRAMP: 'works' })).toEqual(SERVES)
  const unknown = expect.stringMatching(/^UNREACHABLE: it is unknown whether .* jurisdiction fedramp/)
  for (const FEDRAMP of ['hangs', 'busy']) expect(await deploy({ FEDRAMP })).toEqual([unknown, unknown, 200])
  expect(await deploy({ FEDRAMP: 'works' })).toEqual(refused(/set JURISDICTION = "fedramp"/))
}, 120_000)

test('[CP9] a jurisdiction, a location or a site that cannot be used is an error that names it', async () => {
  const deploy = deployment()
  expect(await deploy({ JURISDICTION: 'EU' })).toEqual(refused(/^CONFIG_INVALID: JURISDICTION = "EU" cannot be used/))
  expect(await deploy({ LOCATION_HINT: 'europe' })).toEqual(refused(/^CONFIG_INVALID: LOCATION_HINT = "europe"/))
  await expect(deploy({ site: 'Site X' })).rejects.toThrow()

  const folder = unpackPart(ANSWERED.at(-1)!, 'control-plane', temporaryFolder())
  writeFileSync(join(folder, 'site.txt'), 'Site X\n')
  const run = await runBaton(['control-plane', 'run', folder, '--authority-key', 'none'])
  expect(run.stdout + run.stderr).toContain('site.txt does not have the name of a site')
  expect(await runBaton(['control-plane', 'write', folder, '--site', 'x'])).toMatchObject({ status: 0 })
  expect(readFileSync(join(folder, 'site.txt'), 'utf8')).toBe('x\n')
}, 120_000)
