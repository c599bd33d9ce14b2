/** Finds and asks all nodes of a network, beginning with the addresses of a few. */
import { isErrorCode } from '@baton/shared/errors'
import { type ClusterId, compareTokens, type Token } from '@baton/shared/ids'
import type { NamedNode } from '../../../client/said-masters.ts'
import { EXPLANATIONS } from '../../../program/explain-error.ts'
import { apiCredentials } from '../../api-credentials.ts'
import { type Answer, askNode, type Told } from './ask-node.ts'

/** A node of the network. */
export interface Surveyed {
  readonly cluster: string
  readonly node: string
  /** Null: no node in reach knows its address. */
  readonly url: string | null
  readonly answer: Answer | null
  /** Why there is no answer. */
  readonly why: string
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
  /** By cluster and name. */
  readonly nodes: readonly Surveyed[]
}

export class Surveyor {
  /** From earlier surveys too, so that a lost node does not vanish from the next one. */
  readonly #named = new Map<string, Pick<NamedNode, 'cluster' | 'node' | 'apiAddress'>>()
  readonly #scheme: string

  /** @param scheme `https://` or empty: nodes state their addresses without one */
  constructor(scheme = '') {
    this.#scheme = scheme
  }

  async survey(urls: readonly string[]): Promise<Survey> {
    const credentials = apiCredentials()
    const asked = await Promise.all(urls.map((url) => askNode(url, credentials)))
    const members = new Set(asked.map(({ answer }) => answer?.status.cluster))
    const told = [...asked]
    const answered = new Map<string, Surveyed>()
    const silent = new Map<string, Surveyed>()
    const learn = ({ url, answer, nodes }: Told): void => {
      for (const named of nodes) this.#learn(named)
      if (answer === null) return
      const { cluster, node } = answer.status
      const key = keyOf(answer.status)
      // A node that does not name itself, or whose list cannot be read.
      if (!this.#named.has(key)) this.#named.set(key, { cluster, node, apiAddress: url.replace(/^https?:\/\//, '') })
      answered.set(key, { cluster, node, url, answer, why: '', linked: null })
    }
    for (const one of asked) learn(one)
    const tried = new Set<string>()
    for (;;) {
      const next = [...this.#named].filter(([key, { apiAddress }]) => {
        return apiAddress !== null && !answered.has(key) && !tried.has(apiAddress)
      })
      if (next.length === 0) break
      const ask = async ([key, { cluster, node, apiAddress }]: (typeof next)[number]): Promise<void> => {
        tried.add(apiAddress!)
        // The token is a secret of the members whose nodes were named.
        const { token, ...others } = credentials
        const shown = members.has(cluster as ClusterId) ? credentials : others
        const one = await askNode(`${this.#scheme}${apiAddress}`, shown)
        told.push(one)
        learn(one)
        const why = one.answer === null ? one.why : `another node answers at ${one.url}: ${one.answer.status.node}`
        silent.set(key, { cluster, node, url: one.url, answer: null, why, linked: null })
      }
      await Promise.all(next.map(ask))
    }
    const said = told.flatMap(({ nodes }) => nodes)
    const links = linkedIn(said)
    const nodes = [...this.#named].map(([key, { cluster, node }]): [string, Surveyed] => {
      const why = 'no node in reach knows its address: it has not run since they started'
      const unanswered = silent.get(key) ?? { cluster, node, url: null, answer: null, why }
      const linked = links.get(key) ?? null
      const ended = linked === null ? said.find((one) => one.ended !== null && keyOf(one) === key) : undefined
      const reasons = [unanswered.why, ...(ended === undefined ? [] : [lastWords(ended.ended!)])]
      return [key, answered.get(key) ?? { ...unanswered, why: reasons.join('; '), linked }]
    })
    return { asked, nodes: nodes.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, node]) => node) }
  }

  #learn({ cluster, node, apiAddress }: NamedNode): void {
    const key = keyOf({ cluster, node })
    if (apiAddress !== null || !this.#named.has(key)) this.#named.set(key, { cluster, node, apiAddress })
  }
}

/** What a node has told the others when it ended by itself. A newer one may know more codes. */
function lastWords(code: string): string {
  if (!isErrorCode(code)) return `it has ended with ${code}`
  const { why, remedy } = EXPLANATIONS[code]
  return `it has ended with ${code}: ${why}. To do: ${remedy}`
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
