/** Asks a deployed control plane whether it is right for its network. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import { LIMITS } from '@baton/shared/base/limits'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { z } from 'zod'
import { AuthorityHttp } from '../../platform/http/authority-http.ts'
import { whyNoWorkerd } from './host-libc.ts'

export interface Finding {
  readonly what: string
  readonly ok: boolean
  readonly detail: string
}

/** Version 0.1.0 names only the first two. */
const healthSchema = z.object({
  network: z.string(),
  genesis: z.string(),
  version: z.string().optional(),
  authorityKey: z.string().optional(),
  now: z.int().optional(),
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
    ...(health.network === genesis.network ? await registries(http, genesis) : []),
  ]
}

/** Only for a host that cannot run workerd. That is no fault while the control plane answers from elsewhere. */
export function hostFindings(deployed: readonly Finding[], why = whyNoWorkerd()): readonly Finding[] {
  if (why === null) return []
  const answers = deployed.some(({ what, ok }) => what === 'answers' && ok)
  return [{ what: 'this host', ok: answers, detail: `cannot run a control plane itself: ${why}` }]
}

function versionFinding({ version = 'an earlier one' }: Health, own: string): Finding {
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
  if (authorityKey === undefined) return { what: 'authority key', ok: true, detail: 'accepted' }
  const from = authorityKeys.includes(authorityKey as never) ? 'in genesis' : 'accepted by the owners'
  return { what: 'authority key', ok: true, detail: `${authorityKey}, ${from}` }
}

function clockFinding({ now }: Health, here: number): Finding {
  if (now === undefined) return { what: 'clock', ok: true, detail: 'not told' }
  const seconds = Math.round((now - here) / 100) / 10
  const detail = `${Math.abs(seconds)} s ${seconds < 0 ? 'behind' : 'ahead of'} this host`
  if (Math.abs(now - here) <= LIMITS.clockOffMs) return { what: 'clock', ok: true, detail }
  return { what: 'clock', ok: false, detail: `${detail}: correct the clock that is wrong (\`timedatectl\`)` }
}

const listed = z
  .array(z.object({ cluster: id.clusterId }))
  .max(LIMITS.clusters)
  .default([])
const listedSchema = z.object({ masters: listed, former: listed })

/** Each registry is an object of its own, and so is the directory, which names newcomers and former members. */
async function registries(http: AuthorityHttp, genesis: Genesis): Promise<readonly Finding[]> {
  const base = `/v1/networks/${genesis.network}`
  const directory = await asked(http.ask(listedSchema, `${base}/masters`))
  const { masters, former } = directory instanceof BatonError ? listedSchema.parse({}) : directory
  const named = new Set([...genesis.clusters, ...masters].map(({ cluster }) => cluster))
  const clusters = [...named].filter((name) => !former.some(({ cluster }) => cluster === name))
  const silent: string[] = []
  const waiting = [...clusters]
  const worker = async () => {
    for (let cluster = waiting.pop(); cluster !== undefined; cluster = waiting.pop()) {
      const answer = await asked(http.ask(z.unknown(), `${base}/clusters/${cluster}`))
      if (answer instanceof BatonError) silent.push(`${cluster}: ${inWords(answer)}`)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, worker))
  const answered = `${clusters.length - silent.length} of ${clusters.length} answer`
  return [
    {
      what: 'directory',
      ok: !(directory instanceof BatonError),
      detail: directory instanceof BatonError ? inWords(directory) : 'answers',
    },
    { what: 'registries', ok: silent.length === 0, detail: [answered, ...silent.sort()].join('; ') },
  ]
}

async function asked<T>(answer: Promise<T>): Promise<T | BatonError> {
  try {
    return await answer
  } catch (error) {
    if (error instanceof BatonError) return error
    throw error
  }
}

function inWords({ message, remedy }: BatonError): string {
  return remedy === undefined ? message : `${message}; ${remedy}`
}
