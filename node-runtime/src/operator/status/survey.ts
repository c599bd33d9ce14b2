/** DG2: the one collector of facts for a diagnosis. It asks the given nodes, those of this host, the control plane, and all nodes that these name. */

import { isDeepStrictEqual } from 'node:util'
import { isErrorCode } from '@baton/shared/base/errors'
import { compareTokens, type Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeFacts, Overview } from '@baton/shared/insight/overview'
import type { NodeStatus } from '../../api/node-service.ts'
import { apiCredentials } from '../../client/api-credentials.ts'
import { type ApiCredentials, ApiToken } from '../../client/api-token.ts'
import type { Endpoint } from '../../client/endpoint.ts'
import type { NamedNode } from '../../client/named-nodes.ts'
import { normalizeUrl } from '../../client/node-url.ts'
import { probeAddress } from '../../daemon/links/transport/probe.ts'
import { EXPLANATIONS } from '../../platform/program/explain-error.ts'
import { nameLookups } from '../../platform/program/name-lookups.ts'
import type { OwnNode } from '../../setup/config/own-node.ts'
import { askAt, endpointOf, statusesOf, type Told } from './ask-node.ts'
import { membersIn } from './members-line.ts'
import { overviewOfSurvey } from './survey-overview.ts'

/** A node of the network. */
export interface Surveyed extends Pick<Told, 'answer' | 'why' | 'remedy' | 'silence'>, Pick<NodeFacts, 'blockers'> {
  readonly cluster: string
  readonly node: string
  /** Null: no node in reach knows it. */
  readonly site: string | null
  /** Null: no node in reach knows its address. */
  readonly url: string | null
  /** Set if there is no answer, but nodes that answer are linked with it: it runs, and its API is closed to this host. */
  readonly linked: Linked | null
}

export interface Linked {
  readonly height: number | null
  /** The token under which it is master of its cluster, or null. */
  readonly token: Token | null
}

export interface Survey {
  /** The answers at the addresses that the survey began with. */
  readonly asked: readonly Told[]
  /** By cluster and name, without those of former members. */
  readonly nodes: readonly Surveyed[]
  /** The nodes of this host in this network. */
  readonly own: readonly OwnNode[]
  /** The addresses among `asked` that belong to other networks, by network. `nodes` and `overview` lack them. */
  readonly foreign: ReadonlyMap<string, readonly string[]>
  /** All that was found, for `diagnose`. */
  readonly overview: Overview
}

export type Found = Pick<Survey, 'asked' | 'nodes'>

export interface SurveyOptions {
  /** The addresses that the operator has given. API12: only these, and the nodes that they name for their member, get the token. */
  readonly urls: readonly string[]
  /** Otherwise the nodes that the answers name are asked too. */
  readonly onlyGiven?: boolean
  /** The nodes of this host. Only those count whose addresses are among `urls`. */
  readonly own?: readonly OwnNode[]
  /** Nodes of other networks are left out. Default: that of the first answer, or else of the first node of this host. */
  readonly network?: string | undefined
  /** How many of the named nodes one survey asks, masters first. Default: all. */
  readonly nodesMax?: number
  /** The caller reads only overviews, so later surveys fetch the other answers of a node only after a change. */
  readonly onlyOverviews?: boolean
  /** Default: those of the environment, which each survey reads again. */
  readonly credentials?: ApiCredentials
}

/** The time for the host of a node that no other node reaches: most likely it is down. `factor` is of the time that the first answers took. */
const UNLINKED_MS = { least: 500, factor: 2, most: 2_000 }

/** The first nodes know nearly all others. What further nodes add is limited, because each address that they name could name more. */
const HEARSAY_MAX = 32
const ROUNDS_MAX = 4

type Named = Pick<NamedNode, 'cluster' | 'node' | 'apiAddress'>

/** What a survey knows of a node before it has heard what the others say. */
type Asked = Omit<Surveyed, 'site' | 'linked'>

/** Of an address: its connections, the last survey that has asked it, the request that is on its way, and its last answer. */
type Line = { readonly endpoint: Endpoint; turn: number; asking?: Promise<Told> | undefined; last?: Told }

/** @param reported addresses that the operator has not given */
export async function surveyOnce(options: SurveyOptions, reported: readonly string[] = []): Promise<Survey> {
  const surveyor = new Surveyor(options)
  return surveyor.survey(reported).finally(() => surveyor.close())
}

export class Surveyor {
  token: ApiToken
  readonly #options: SurveyOptions
  #credentials: NonNullable<SurveyOptions['credentials']>
  /** `https://` or empty: nodes state their addresses without one. */
  #scheme = ''
  /** From earlier surveys too, so that a lost node does not vanish from the next one. */
  readonly #named = new Map<string, Named>()
  readonly #lines = new Map<string, Line>()
  #turn = 0
  #network: string | undefined
  #hearsayLeft = HEARSAY_MAX

  constructor(options: SurveyOptions) {
    const { urls, credentials = apiCredentials() } = options
    this.token = new ApiToken(credentials, urls)
    this.#options = options
    this.#credentials = credentials
    this.#network = options.network
  }

  /** @param reported addresses that the operator has not given @param central the overview of the control plane, if it gives one */
  async survey(reported: readonly string[] = [], central: Promise<Overview | null> | null = null): Promise<Survey> {
    const { urls, own: onHost = [], credentials = apiCredentials() } = this.#options
    if (!isDeepStrictEqual(credentials, this.#credentials)) {
      this.#credentials = credentials
      this.token = new ApiToken(credentials, urls)
      await this.close()
    }
    const turn = ++this.#turn
    const first = [...new Set([...urls, ...reported])]
    if (first.some((url) => url.startsWith('https://'))) this.#scheme = 'https://'
    let found = await this.#askAll(first, central)
    this.#network ??= onHost[0]?.network
    const own = onHost.filter((one) => urls.includes(one.url) && [undefined, this.#network].includes(one.network))
    if (own.length > 0 && isAlone(found.nodes, own)) {
      const others = (await (await loadSilentHost()).addressesElsewhere(own)).filter(isAddress)
      if (others.length > 0) found = { ...found, nodes: (await this.#askAll(others, central)).nodes }
    }
    const isSilent = ({ url, answer }: Told) => answer === null && own.some((one) => one.url === url)
    if (found.asked.some(isSilent)) found = await (await loadSilentHost()).withEvidenceOfHost(found, own)
    // LM10: a member can name new addresses for ever.
    for (const [key, line] of this.#lines)
      if (line.turn < turn && line.asking === undefined && this.#lines.delete(key)) await line.endpoint.close()
    const foreign = new Map<string, readonly string[]>()
    for (const { url, answer } of found.asked) {
      const its = answer?.status.network ?? onHost.find((one) => one.url === url)?.network
      if (its !== undefined && its !== this.#network) foreign.set(its, [...(foreign.get(its) ?? []), url])
    }
    return { ...found, own, foreign, overview: overviewOfSurvey(found.nodes, await central) }
  }

  async close(): Promise<void> {
    const closing = [...this.#lines.values()].map(({ endpoint }) => endpoint.close())
    this.#lines.clear()
    await Promise.all(closing)
  }

  async #askAll(urls: readonly string[], central: Promise<Overview | null> | null): Promise<Found> {
    const { onlyGiven = false, nodesMax = Number.POSITIVE_INFINITY } = this.#options
    const wereSilent = new Set([...this.#lines.values()].flatMap(({ last }) => (last?.answer === null ? last.url : [])))
    this.#hearsayLeft = HEARSAY_MAX
    const began = performance.now()
    const [listing, asked] = await Promise.all([central, Promise.all(urls.map((url) => this.#ask(url)))])
    const { least, factor, most } = UNLINKED_MS
    const unlinkedMs = Math.min(most, Math.max(least, factor * (performance.now() - began)))
    const answered = new Map<string, Asked>()
    const silent = new Map<string, Asked>()
    const masters = new Set<string | undefined>(listing?.clusters.map(({ master }) => master?.node))
    for (const { cluster, nodes } of onlyGiven ? [] : (listing?.clusters ?? [])) {
      for (const { node, apiAddress } of nodes) this.#learn({ cluster, node, apiAddress }, true)
    }
    /** False: it is no node of this network. */
    const learn = ({ url, answer, nodes }: Told): boolean => {
      this.#network ??= answer?.status.network
      if (answer === null || answer.status.network !== this.#network) return false
      const { cluster, node } = answer.status
      for (const named of onlyGiven ? [] : nodes) {
        if (named.token !== null) masters.add(named.node)
        if (!this.#learn(named, urls.includes(url)) || named.apiAddress === null) continue
        this.token.learn({ url, cluster }, { url: `${this.#scheme}${named.apiAddress}`, cluster: named.cluster })
      }
      const key = keyOf(answer.status)
      // Any node can call itself by the name of one that has answered.
      if ((answered.get(key)?.url ?? url) !== url && !urls.includes(url)) return true
      // A node that does not name itself, or whose list cannot be read.
      if (!this.#named.has(key)) this.#named.set(key, { cluster, node, apiAddress: url.replace(/^https?:\/\//, '') })
      answered.set(key, { cluster, node, url, answer, why: '' })
      return true
    }
    const told = asked.filter(learn)
    const tried = new Set<string>()
    for (let round = 0; round < ROUNDS_MAX && !onlyGiven; round++) {
      const next = [...this.#named]
        .filter(([key, { apiAddress }]) => apiAddress !== null && !answered.has(key) && !tried.has(apiAddress))
        .sort(([, a], [, b]) => Number(masters.has(b.node)) - Number(masters.has(a.node)))
        .slice(0, nodesMax - tried.size)
      if (next.length === 0) break
      const links = linkedIn(told.flatMap(({ nodes }) => nodes))
      const ask = async ([key, { cluster, node, apiAddress }]: (typeof next)[number]): Promise<void> => {
        tried.add(apiAddress!)
        const probe = links.has(key) ? undefined : { address: apiAddress!, withinMs: unlinkedMs }
        const one = await this.#ask(`${this.#scheme}${apiAddress}`, probe)
        if (learn(one)) told.push(one)
        const why = one.answer === null ? one.why : `another node answers at ${one.url}: ${one.answer.status.node}`
        silent.set(key, { cluster, node, url: one.url, answer: null, why, remedy: one.remedy, silence: one.silence })
      }
      await Promise.all(next.map(ask))
    }
    let said = told.flatMap(({ nodes }) => nodes)
    // The others need a moment to miss a host that has just been lost, which may have passed while it did not answer.
    const isNewlySilent = (key: string) =>
      !answered.has(key) && silent.has(key) && !wereSilent.has(silent.get(key)!.url!)
    if ([...linkedIn(said).keys()].some(isNewlySilent)) {
      const again = await Promise.all(told.map(({ url }) => this.#ask(url)))
      said = again.filter(learn).flatMap(({ nodes }) => nodes)
    }
    const links = linkedIn(said)
    const statuses = statusesOf([...answered.values()])
    const sites = sitesIn(statuses)
    const former: readonly string[] = membersIn(statuses)?.former ?? []
    const present = [...this.#named].filter(([, { cluster }]) => !former.includes(cluster))
    const nodes = present.map(([key, { cluster, node }]): [string, Surveyed] => {
      const site = sites.get(node) ?? null
      const answering = answered.get(key)
      if (answering !== undefined) return [key, { ...answering, site, linked: null }]
      const why = 'no node in reach knows the address of its API: it has not run since they started'
      const unanswered = silent.get(key) ?? { cluster, node, url: null, answer: null, why }
      const linked = links.get(key) ?? null
      const ended = linked === null ? said.find((one) => one.ended !== null && keyOf(one) === key) : undefined
      const reasons = [unanswered.why, ...(ended === undefined ? [] : [lastWords(ended.ended!)])]
      return [key, { ...unanswered, site, why: reasons.join('; '), linked }]
    })
    return { asked, nodes: nodes.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, node]) => node) }
  }

  /**
   * An address that has timed out, such as one behind the firewall of another member, does not delay the next surveys: it is asked on the side until it
   * answers. @param probe to ask only a host that accepts or refuses a connection in time, which it does however busy its node is
   */
  async #ask(url: string, probe?: { readonly address: string; readonly withinMs: number }): Promise<Told> {
    // A node may get the token later, when a given one names it.
    const key = `${url} ${this.token.for(url) !== undefined}`
    const line = this.#lines.get(key) ?? { endpoint: endpointOf(url, this.token, this.#credentials.tls), turn: 0 }
    if (line.turn === this.#turn && line.last?.answer === null) return line.last
    line.turn = this.#turn
    this.#lines.set(key, line)
    const { last } = line
    const ask = async (): Promise<Told> => {
      const isLost = probe && !last?.answer && (await probeAddress(probe.address, probe.withinMs)) === 'timeout'
      line.last = isLost
        ? { url, answer: null, why: `the host of ${probe.address} is out of reach`, silence: 'unreachable', nodes: [] }
        : await askAt(url, line.endpoint, this.#options.onlyOverviews ? last : undefined)
      line.asking = undefined
      return line.last
    }
    line.asking ??= ask()
    return last?.silence === 'hangs' || last?.silence === 'unreachable' ? last : line.asking
  }

  /** False if it is left out. */
  #learn({ cluster, node, apiAddress }: Named, isFirstHand: boolean): boolean {
    const key = keyOf({ cluster, node })
    const known = this.#named.get(key)
    if (known !== undefined && (apiAddress === null || apiAddress === known.apiAddress)) return true
    if (apiAddress !== null && !isAddress(`${this.#scheme}${apiAddress}`)) return false
    if (known === undefined && this.#named.size >= LIMITS.clusters * LIMITS.nodesPerCluster) return false
    if (!isFirstHand && this.#hearsayLeft-- <= 0) return false
    this.#named.set(key, { cluster, node, apiAddress })
    return true
  }
}

export async function loadSilentHost() {
  const loaded = await import('./silent-host.ts')
  // That bundle has its own copy of each module.
  loaded.nameLookups.resolver = nameLookups.resolver
  return loaded
}

/** No node of another host answers. Either all are down, or this host is cut off, or its node is refused by the others and does not know them. */
function isAlone(nodes: readonly Surveyed[], own: readonly OwnNode[]): boolean {
  const others = nodes.filter((node) => !own.some((one) => keyOf(one) === keyOf(node)))
  return (others.length === 0 ? nodes : others).every(({ answer, linked }) => answer === null && linked === null)
}

function isAddress(url: string): boolean {
  try {
    normalizeUrl(url)
    return true
  } catch {
    return false
  }
}

/** A node's own word counts last. */
function sitesIn(statuses: readonly NodeStatus[]): ReadonlyMap<string, string | null> {
  const unreached = statuses.flatMap(({ peers }) => peers.unreached).filter(({ site }) => site !== null)
  return new Map([...unreached, ...statuses].map(({ node, site }) => [node, site]))
}

/** What a node has told the others when it ended by itself. A newer one may know more codes. */
function lastWords(code: string): string {
  if (!isErrorCode(code)) return `it has ended with ${code}`
  const { why, remedy } = EXPLANATIONS[code]
  return `it has ended with ${code}: ${why}. To do: read the last message in its log, and ${remedy.replace('repeat the command', 'start it')}`
}

/** The nodes that others are linked with. Of several masters of a cluster, the one with the highest token counts. */
function linkedIn(named: readonly NamedNode[]): ReadonlyMap<string, Linked> {
  const masters = new Map<string, Token>()
  for (const { cluster, token } of named) {
    const known = masters.get(cluster)
    if (token !== null && (known === undefined || compareTokens(token, known) > 0)) masters.set(cluster, token)
  }
  const linked = new Map<string, Linked>()
  for (const one of named.filter((one) => one.linked)) {
    const before = linked.get(keyOf(one))
    const height = Math.max(one.height ?? -1, before?.height ?? -1)
    const leads = one.token !== null && compareTokens(one.token, masters.get(one.cluster)!) === 0
    linked.set(keyOf(one), { height: height < 0 ? null : height, token: leads ? one.token : (before?.token ?? null) })
  }
  return linked
}

function keyOf({ cluster, node }: { readonly cluster: string; readonly node: string }): string {
  return `${cluster}/${node}`
}
