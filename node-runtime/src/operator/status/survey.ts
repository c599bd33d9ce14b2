/** Finds and asks all nodes of a network, beginning with the addresses of a few. */

import { isErrorCode } from '@baton/shared/base/errors'
import { compareTokens, type Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeFacts } from '@baton/shared/insight/overview'
import { apiCredentials } from '../../client/api-credentials.ts'
import { ApiToken } from '../../client/api-token.ts'
import type { NamedNode } from '../../client/named-nodes.ts'
import { normalizeUrl } from '../../client/node-url.ts'
import { EXPLANATIONS } from '../../platform/program/explain-error.ts'
import { type Answer, askNode, silentHost, type Told } from './ask-node.ts'
import { membersIn } from './members-line.ts'

/** A node of the network. */
export interface Surveyed extends Pick<NodeFacts, 'silence' | 'blockers'> {
  readonly cluster: string
  readonly node: string
  /** Null: no node in reach knows it. */
  readonly site: string | null
  /** Null: no node in reach knows its address. */
  readonly url: string | null
  readonly answer: Answer | null
  /** Why there is no answer. */
  readonly why: string
  /** Set if it answers, but not to this client. Any member may have written it, so do not print it as advice. */
  readonly remedy?: string | undefined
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
}

/** The time for the host of a node that no other node reaches: most likely it is down. `factor` is of the time that the first answers took. */
const UNLINKED_MS = { least: 500, factor: 2, most: 2_000 }

/** The first nodes know nearly all others. What further nodes add is limited, because each address that they name could name more. */
const HEARSAY_MAX = 32
const ROUNDS_MAX = 4

/** What a survey knows of a node before it has heard what the others say. */
type Asked = Omit<Surveyed, 'site' | 'linked'>

export class Surveyor {
  /** From earlier surveys too, so that a lost node does not vanish from the next one. */
  readonly #named = new Map<string, Pick<NamedNode, 'cluster' | 'node' | 'apiAddress'>>()
  readonly #scheme: string
  #hearsayLeft = HEARSAY_MAX

  /** @param scheme `https://` or empty: nodes state their addresses without one */
  constructor(scheme = '') {
    this.#scheme = scheme
  }

  /** @param given the addresses that the operator has given, if `urls` are reported ones */
  async survey(urls: readonly string[], given = urls): Promise<Survey> {
    const credentials = apiCredentials()
    const token = new ApiToken(credentials, given)
    const askAt = (url: string) => askNode(url, token, credentials.tls)
    this.#hearsayLeft = HEARSAY_MAX
    const began = performance.now()
    const asked = await Promise.all(urls.map(askAt))
    const { least, factor, most } = UNLINKED_MS
    const unlinkedMs = Math.min(most, Math.max(least, factor * (performance.now() - began)))
    const told = [...asked]
    const answered = new Map<string, Asked>()
    const silent = new Map<string, Asked>()
    const learn = ({ url, answer, nodes }: Told): void => {
      if (answer === null) return
      const { cluster, node } = answer.status
      for (const named of nodes) {
        if (!this.#learn(named, urls.includes(url)) || named.apiAddress === null) continue
        token.learn({ url, cluster }, { url: `${this.#scheme}${named.apiAddress}`, cluster: named.cluster })
      }
      const key = keyOf(answer.status)
      // Any node can call itself by the name of one that has answered.
      if ((answered.get(key)?.url ?? url) !== url && !urls.includes(url)) return
      // A node that does not name itself, or whose list cannot be read.
      if (!this.#named.has(key)) this.#named.set(key, { cluster, node, apiAddress: url.replace(/^https?:\/\//, '') })
      answered.set(key, { cluster, node, url, answer, why: '' })
    }
    for (const one of asked) learn(one)
    const tried = new Set<string>()
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const next = [...this.#named].filter(([key, { apiAddress }]) => {
        return apiAddress !== null && !answered.has(key) && !tried.has(apiAddress)
      })
      if (next.length === 0) break
      const links = linkedIn(told.flatMap(({ nodes }) => nodes))
      const ask = async ([key, { cluster, node, apiAddress }]: (typeof next)[number]): Promise<void> => {
        tried.add(apiAddress!)
        const url = `${this.#scheme}${apiAddress}`
        const lost = links.has(key) ? null : await silentHost(apiAddress!, unlinkedMs)
        const one: Told =
          lost === null ? await askAt(url) : { url, answer: null, why: lost, silence: 'unreachable', nodes: [] }
        told.push(one)
        learn(one)
        const why = one.answer === null ? one.why : `another node answers at ${one.url}: ${one.answer.status.node}`
        silent.set(key, { cluster, node, url: one.url, answer: null, why, remedy: one.remedy, silence: one.silence })
      }
      await Promise.all(next.map(ask))
    }
    let said = told.flatMap(({ nodes }) => nodes)
    // The others need a moment to miss a host that has just been lost, which may have passed while it did not answer.
    if ([...linkedIn(said).keys()].some((key) => !answered.has(key))) {
      const again = told.map(async (one) => {
        const now = one.answer === null ? one : await askAt(one.url)
        learn(now)
        return now.nodes
      })
      said = (await Promise.all(again)).flat()
    }
    const links = linkedIn(said)
    const sites = sitesIn([...answered.values()].flatMap(({ answer }) => answer ?? []))
    const former: readonly string[] =
      membersIn([...answered.values()].flatMap(({ answer }) => answer?.status ?? []))?.former ?? []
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

  /** False if it is left out. */
  #learn({ cluster, node, apiAddress }: NamedNode, isFirstHand: boolean): boolean {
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

function isAddress(url: string): boolean {
  try {
    normalizeUrl(url)
    return true
  } catch {
    return false
  }
}

/** A node's own word counts last. */
function sitesIn(answers: readonly Answer[]): ReadonlyMap<string, string | null> {
  const statuses = answers.map(({ status }) => status)
  const unreached = statuses.flatMap(({ peers }) => peers?.unreached ?? []).filter(({ site }) => site !== null)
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
