/** The identity API of the control plane, for joining hosts, running nodes and operators (ID3, ID8). */

import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { ClusterId, Jws, NetworkId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import { changeNoticeSchema } from '@baton/shared/trust/change-notice'
import { continuationsSchema, isChainNotice } from '@baton/shared/trust/continuation-notice'
import * as z from 'zod'
import { AuthorityHttp, type AuthorityHttpOptions } from '../../platform/http/authority-http.ts'

const nodeSchema = z.object({
  cluster: id.clusterId,
  node: id.nodeId,
  site: id.siteId,
  key: id.publicKey,
  peerAddress: id.address,
  apiAddress: id.address,
  expiresAt: id.unixMs,
  revoked: z.boolean(),
  barred: z.boolean(),
  role: z.enum(['master', 'standby', 'ordinary']),
  session: z.enum(['open', 'closed', 'none']),
  reportAgeMs: z.number().nullable(),
  joinToken: z.string().nullable(),
  noFailover: z.boolean(),
  policyNumber: id.count.optional(),
})
const admittedSchema = z.object({
  cluster: id.clusterId,
  node: id.nodeId,
  key: id.publicKey,
  joinToken: z.string().nullable(),
  joinedAt: id.unixMs.nullable(),
  revoked: z.boolean(),
})
const nodesSchema = z.object({
  recordedPolicy: id.count,
  nodes: z.array(nodeSchema).max(LIMITS.nodesPerCluster),
  neverStarted: z.array(admittedSchema).max(LIMITS.nodesPerCluster),
})

const noticesSchema = z.object({
  notices: z.array(id.jws).max(LIMITS.notices),
  changes: z.array(changeNoticeSchema).max(LIMITS.changesPerPage).default([]),
  continuations: continuationsSchema,
  moreChanges: z.boolean().default(false),
})
/** Limits the memory that a control plane can take. */
const CHANGE_PAGES_MAX = 64

/** A node as the authority lists it. */
export type ListedNode = Readonly<z.infer<typeof nodeSchema>>
/** A node that was admitted and has never opened a session. */
export type AdmittedNode = Readonly<z.infer<typeof admittedSchema>>

export interface ListedNodes {
  readonly recordedPolicy: number
  readonly nodes: readonly ListedNode[]
  readonly neverStarted: readonly AdmittedNode[]
}

/** ID11: how a caller shows that it belongs to a member: by an operator token, or by a token that it signs. */
export interface Reader extends AuthorityHttpOptions {
  readonly sign?: () => Promise<Jws>
}

/** Every call throws BatonError with the authority's code, or UNREACHABLE. */
export class IdentityClient {
  readonly #http: AuthorityHttp
  readonly #base: string
  readonly #sign: Reader['sign']

  /** @param url `http://` or `https://`; @param network by its name @param reader needed for the lists of nodes */
  constructor(url: string, network: NetworkId, { sign, ...options }: Reader = {}) {
    this.#http = new AuthorityHttp(url, options)
    this.#sign = sign
    this.#base = `/v1/networks/${network}`
  }

  /** @throws BatonError also GENESIS_INVALID */
  async genesis(): Promise<Genesis> {
    const document = await this.#http.ask(z.unknown(), this.#base)
    const genesis = parseGenesis(JSON.stringify(document))
    if (genesis.ok) return genesis.value
    throw new BatonError('GENESIS_INVALID', `the genesis document of the control plane is not valid: ${genesis.why}`)
  }

  async nodes(cluster: ClusterId): Promise<readonly ListedNode[]> {
    return (await this.allNodes(cluster)).nodes
  }

  /** With the nodes that were admitted and have never started. */
  async allNodes(cluster: ClusterId): Promise<ListedNodes> {
    const question = { signed: await this.#sign?.() }
    return this.#http.ask(nodesSchema, `${this.#base}/clusters/${cluster}/nodes`, question) as Promise<ListedNodes>
  }

  join(cluster: ClusterId, request: Jws): Promise<{ readonly usesLeft: number | null }> {
    const answer = z.object({ usesLeft: z.int().nullable() })
    return this.#http.ask(answer, `${this.#base}/clusters/${cluster}/joins`, { body: { request } })
  }

  async renew(cluster: ClusterId, renewal: Jws): Promise<Jws> {
    const answer = z.object({ certificate: id.jws })
    const path = `${this.#base}/clusters/${cluster}/renewals`
    return (await this.#http.ask(answer, path, { body: { renewal } })).certificate
  }

  /** Sends a notice of an owner, or one of the chain. True when it was new. */
  async notice(statement: Jws): Promise<boolean> {
    const answer = z.object({ added: z.boolean() })
    const path = `${this.#base}/${isChainNotice(statement) ? 'changes' : 'notices'}`
    return (await this.#http.ask(answer, path, { body: { statement } })).added
  }

  /** Token of the highest grant of each cluster and former member, as the directory knows it. */
  async masters(): Promise<
    readonly { readonly cluster: ClusterId; readonly generation: number; readonly epoch: number }[]
  > {
    const entry = z.object({ cluster: id.clusterId, generation: id.generation, epoch: id.epoch })
    const entries = z.array(entry).max(LIMITS.clusters)
    const answer = z.object({ masters: entries, former: entries.default([]) })
    const { masters, former } = await this.#http.ask(answer, `${this.#base}/masters`)
    return [...masters, ...former]
  }

  /** The notices of owners, the continuations, and the proofs of the changes of the members after number `after`. Nothing is verified. */
  async notices(after = 0): Promise<readonly Jws[]> {
    const lines = new Set<Jws>()
    for (let page = 0, known = after; page < CHANGE_PAGES_MAX; page++) {
      const path = `${this.#base}/notices${known === 0 ? '' : `?after=${known}`}`
      const { notices, changes, continuations, moreChanges } = await this.#http.ask(noticesSchema, path)
      for (const line of [...notices, ...changes, ...continuations]) lines.add(line)
      known += changes.length
      if (!moreChanges) break
    }
    return [...lines]
  }

  /** Aborts all open requests. */
  close(): void {
    this.#http.close()
  }
}
