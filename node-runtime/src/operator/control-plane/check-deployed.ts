/** Asks a deployed control plane whether it is right for its network. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import { LIMITS } from '@baton/shared/base/limits'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import * as z from 'zod'
import { probeControlPlane } from '../../daemon/mastership/control-link/probe.ts'
import { AuthorityHttp } from '../../platform/http/authority-http.ts'
import { asked, type Finding, inWords } from './finding.ts'
import { whyNoWorkerd } from './host-libc.ts'
import { nodeNeeds } from './node-needs.ts'

const healthSchema = z.object({
  network: z.string(),
  genesis: z.string(),
  version: z.string(),
  authorityKey: z.string(),
  now: z.int(),
  location: z.string().nullish(),
})
type Health = z.infer<typeof healthSchema>

const AT_ONCE = 8

/** Never throws: what cannot be reached is a finding. */
export async function checkDeployed(url: string, genesis: Genesis, version: string): Promise<readonly Finding[]> {
  const http = new AuthorityHttp(url)
  const sent = Date.now()
  const health = await asked(http.ask(healthSchema, '/healthz'))
  if (health instanceof BatonError) return [{ what: 'answers', ok: false, detail: inWords(health) }]
  const received = Date.now()
  return [
    { what: 'answers', ok: true, detail: `after ${received - sent} ms` },
    versionFinding(health, version),
    genesisFinding(health, genesis),
    keyFinding(health, genesis),
    clockFinding(health, (sent + received) / 2),
    ...(await probeControlPlane(url)).map(({ what, why }) => ({ what, ok: false, detail: why })),
    ...locationFindings(health),
    ...(health.network === genesis.network && health.location !== null
      ? await objects(url, http, genesis, health)
      : []),
  ]
}

/** Only for a host that cannot run workerd. That is no fault while the control plane answers from elsewhere. */
export function hostFindings(deployed: readonly Finding[], why = whyNoWorkerd()): readonly Finding[] {
  if (why === null) return []
  const answers = deployed.some(({ what, ok }) => what === 'answers' && ok)
  return [{ what: 'this host', ok: answers, detail: `cannot run a control plane itself: ${why}` }]
}

function versionFinding({ version }: Health, own: string): Finding {
  return { what: 'version', ok: true, detail: version === own ? version : `${version}; this command is ${own}` }
}

function genesisFinding(health: Health, genesis: Genesis): Finding {
  const own = genesisHash(sha256, genesis)
  if (health.genesis === own) return { what: 'genesis', ok: true, detail: `${genesis.network}, ${own}` }
  const detail = `it serves network ${health.network} with genesis ${health.genesis}, not ${genesis.network} with ${own}: deploy this genesis.json`
  return { what: 'genesis', ok: false, detail }
}

/** The control plane refuses to start with a key that neither genesis nor enough owners accept. */
function keyFinding({ authorityKey }: Health, { authorityKeys }: Genesis): Finding {
  const from = authorityKeys.includes(authorityKey as never) ? 'in genesis' : 'accepted by the owners'
  return { what: 'authority key', ok: true, detail: `${authorityKey}, ${from}` }
}

function clockFinding({ now }: Health, here: number): Finding {
  const seconds = Math.round((now - here) / 100) / 10
  const detail = `${Math.abs(seconds)} s ${seconds < 0 ? 'behind' : 'ahead of'} this host`
  if (Math.abs(now - here) <= LIMITS.clockOffMs) return { what: 'clock', ok: true, detail }
  return { what: 'clock', ok: false, detail: `${detail}: correct the clock that is wrong (\`timedatectl\`)` }
}

/** CP10 */
function locationFindings({ location }: Health): readonly Finding[] {
  if (location === undefined) return []
  const unset =
    'not set, so no registry was asked: a new one would stay near this host. Set LOCATION_HINT under [vars] in wrangler.toml, and deploy; that moves no registry that exists'
  return [{ what: 'location', ok: location !== null, detail: location ?? unset }]
}

const running = z.object({ version: z.string(), authorityKey: z.string() }).nullish()
const listed = z
  .array(z.object({ cluster: id.clusterId }))
  .max(LIMITS.clusters)
  .default([])
const listedSchema = z.object({ masters: listed, former: listed, running })
const registrySchema = z.object({ policy: z.int(), running })
/** A control plane of 0.6.0, which is checked before its upgrade, shows its registries to everybody. */
const publicRegistrySchema = z
  .object({ state: z.object({ policy: z.int().optional() }).nullish(), running })
  .transform(({ state, ...rest }) => ({ ...rest, policy: state?.policy ?? 0 }))

/** Each registry is an object of its own, and so is the directory, which names newcomers and former members. */
async function objects(
  url: string,
  http: AuthorityHttp,
  genesis: Genesis,
  health: Health,
): Promise<readonly Finding[]> {
  const base = `/v1/networks/${genesis.network}`
  const directory = await asked(http.ask(listedSchema, `${base}/masters`))
  const { masters, former } = directory instanceof BatonError ? listedSchema.parse({}) : directory
  const named = new Set([...genesis.clusters, ...masters].map(({ cluster }) => cluster))
  const clusters = [...named].filter((name) => !former.some(({ cluster }) => cluster === name))
  const wrong: string[] = []
  const unchanged = new Set<string>()
  const waiting = [...clusters]
  const worker = async () => {
    for (let cluster = waiting.pop(); cluster !== undefined; cluster = waiting.pop()) {
      const path = `${base}/clusters/${cluster}`
      let answer = await asked(http.ask(registrySchema, `${path}/health`))
      if (answer instanceof BatonError && answer.code === 'NOT_FOUND')
        answer = await asked(http.ask(publicRegistrySchema, path))
      const problem = problemOf(answer, health)
      if (problem !== null) wrong.push(`${cluster}: ${problem}`)
      if (answer instanceof BatonError || answer.policy === 0) unchanged.add(cluster)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, worker))
  const isTold = !(directory instanceof BatonError) && directory.running !== undefined
  const same = isTold ? ', with that version and key' : ''
  const answered = `${clusters.length - wrong.length} of ${clusters.length} answer${same}`
  const ofDirectory = problemOf(directory, health)
  const timed = genesis.clusters.filter(({ cluster, arbiter }) => arbiter === undefined && unchanged.has(cluster))
  return [
    { what: 'directory', ok: ofDirectory === null, detail: ofDirectory ?? `answers${same}` },
    { what: 'registries', ok: wrong.length === 0, detail: [answered, ...wrong.sort()].join('; ') },
    ...(await nodeNeeds(url, http, `${base}/clusters/${timed[0]?.cluster ?? clusters[0]}`, timed)),
  ]
}

/** CP12: null if the object answers, and runs what the Worker runs. */
function problemOf(answer: { readonly running?: z.infer<typeof running> } | BatonError, health: Health): string | null {
  if (answer instanceof BatonError) return inWords(answer)
  if (answer.running === undefined) return null
  const late = 'the last deploy has not reached it. That can take five minutes: repeat the check'
  const { version = 'an earlier version', authorityKey } = answer.running ?? {}
  if (version !== health.version) return `runs ${version}: ${late}`
  return authorityKey === health.authorityKey ? null : `signs with the key ${authorityKey}: ${late}`
}
