/** Nodes on hosts of their own, which the operator's command restarts. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { ListedNode } from '@baton/shared/formats/registry-view'
import { votes } from '@baton/shared/insight/voting'
import type { NodeStatus } from '../../api/node-service.ts'
import { apiCredentials } from '../../client/api-credentials.ts'
import { ApiToken } from '../../client/api-token.ts'
import type { AuthorityClient } from '../../client/authority-client.ts'
import { parseAddress } from '../../platform/sockets/address.ts'
import { isHost } from '../network/host-option.ts'
import { askNode, endpointOf, type Told } from '../status/ask-node.ts'
import { problemsOf } from '../status/render.ts'
import { askCanStop } from './ask-can-stop.ts'
import type { Fleet, Seen } from './fleet.ts'
import { stopped } from './roll.ts'
import { orPassingError } from './switch-over.ts'

export interface HostsOptions {
  readonly cluster: string
  readonly arbiter: AuthorityClient
  readonly members: readonly ListedNode[]
  /** Those that are revoked or evicted. */
  readonly retired: readonly string[]
  /** Addresses of nodes that the operator has given (API12). */
  readonly urls: readonly string[]
  /** For `sh`. Names and hosts reach it only as variables. */
  readonly command: string
  readonly commandMs: number
}

const ANSWER_MS = 5_000
/** Under load, a node that is well lacks the last few blocks. */
const LAG_MAX = 10
/** By so much, two estimates of one start may differ. */
const START_SLACK_MS = 250
/** How often a node is asked again while its command runs. */
const RENEW_TURN_MS = 1_000
/** A node that has begun to stop may give a last no. */
const REFUSALS_MAX = 3

export class Hosts implements Fleet {
  readonly #options: HostsOptions
  readonly #credentials = apiCredentials()
  readonly #token: ApiToken
  readonly #urls = new Map<string, string>()
  readonly #starts = new Map<string, { readonly count: number; readonly latest: number }>()
  #told: ReadonlyMap<string, Told> = new Map()

  /** @throws BatonError BAD_REQUEST if a node states an address that a command could take for something else */
  static async open(options: HostsOptions): Promise<Hosts> {
    const hosts = new Hosts(options)
    for (const member of options.members) hostOf(member)
    for (const url of options.urls) await hosts.#learnFrom(url)
    return hosts
  }

  private constructor(options: HostsOptions) {
    this.#options = options
    this.#token = new ApiToken(this.#credentials, options.urls)
    for (const { node, apiAddress } of options.members) this.#urls.set(node, apiAddress)
  }

  async look(): Promise<ReadonlyMap<string, Seen>> {
    const askedAt = performance.now()
    const told = await Promise.all(
      [...this.#urls].map(async ([node, url]) => [node, await this.#ask(node, url)] as const),
    )
    this.#told = new Map(told)
    const top = Math.max(...told.map(([, { answer }]) => answer?.status.height ?? 0))
    const seen = told.map(([node, { answer, why, remedy }]): [string, Seen] => {
      if (answer === null) {
        const isRetired = this.#options.retired.includes(node)
        return [node, { kind: 'silent', problem: remedy === undefined ? why : `${why} (${remedy})`, isRetired }]
      }
      const { role, version, uptimeMs } = answer.status
      const process = this.#processOf(node, askedAt, uptimeMs)
      const startedAt = Date.now() - uptimeMs
      const alerts = [
        ...new Set(
          problemsOf(answer.health)
            .map(({ code }) => code)
            .concat(answer.status.pendingAlerts),
        ),
      ]
      return [
        node,
        { kind: 'running', role, version, process, startedAt, alerts, problem: problemOf(answer.status, top) },
      ]
    })
    return new Map(seen)
  }

  obstacle(node: string, takesTurn: boolean): Promise<string | null> {
    return orPassingError(async () => {
      if (this.#master() === undefined) return 'no master answers'
      return (await this.#canStop(node, takesTurn)).why
    })
  }

  async whyNotLost(node: string): Promise<string | null> {
    const master = this.#master()
    if (master === undefined) return 'no master answers, which could confirm that'
    const isLinked = master.nodes.find((named) => named.node === node)?.linked !== false
    return isLinked ? `${node} is linked with its master` : null
  }

  async restart(node: string, isLost: boolean): Promise<null> {
    const { cluster, members, command, commandMs } = this.#options
    const member = members.find((one) => one.node === node)!
    const names = { BATON_CLUSTER: cluster, BATON_NODE: node, BATON_SITE: member.site, BATON_HOST: hostOf(member) }
    const before = this.#starts.get(node)?.count
    // It may ask for a password. Its output must not mix with the lines of `--json`.
    const child = spawn('/bin/sh', ['-c', command], {
      env: { ...process.env, ...names },
      stdio: ['inherit', process.stderr, 'inherit'],
      timeout: commandMs,
    })
    const ended = new AbortController()
    const keeping = isLost ? null : this.#keepTurn(node, String(before), ended.signal)
    void keeping?.then((refusal) => refusal !== null && child.kill())
    const [code, signal] = await once(child, 'exit').finally(() => ended.abort())
    const refusal = (await keeping) ?? null
    if (refusal !== null) {
      throw new BatonError('ROLL_STOPPED', `${node} can no longer stop, so its command was ended: ${refusal}`, {
        remedy: `what the command has begun on the host of ${node} may still run: look there. Then fix the cause, and run this again`,
      })
    }
    if (code === 0) return null
    const how = child.killed
      ? 'has not ended in time (--wait)'
      : `has ended with ${code === null ? signal : `status ${code}`}`
    throw stopped(`the command for ${node} ${how}`)
  }

  /** An installation can outlast a turn, and the cluster may lose another node meanwhile. Returns why `process` can no longer stop. */
  async #keepTurn(node: string, process: string, ended: AbortSignal): Promise<string | null> {
    for (let refusals = 0; await sleep(RENEW_TURN_MS, true, { signal: ended }).catch(() => false);) {
      const why = await this.#obstacleOf(node, process).catch(messageOf)
      refusals = why === null ? 0 : refusals + 1
      if (refusals === REFUSALS_MAX && !ended.aborted) return why
    }
    return null
  }

  /** Null also when that process has ended. */
  async #obstacleOf(node: string, process: string): Promise<string | null> {
    const seen = (await this.look()).get(node)!
    const runs = seen.kind === 'running' && seen.process === process && seen.role !== 'stopped'
    return runs ? this.obstacle(node, true) : null
  }

  async #canStop(node: string, takesTurn: boolean) {
    const endpoint = endpointOf(this.#urls.get(node)!, this.#token, this.#credentials.tls, ANSWER_MS)
    return askCanStop(endpoint, takesTurn).finally(() => endpoint.close())
  }

  #master(): Told | undefined {
    return [...this.#told.values()].find(({ answer }) => answer?.status.role === 'master')
  }

  async #ask(node: string, url: string): Promise<Told> {
    const told = await askNode(url, this.#token, this.#credentials.tls)
    const { status } = told.answer ?? {}
    if (status === undefined || (status.node === node && status.cluster === this.#options.cluster)) return told
    return { url, answer: null, why: `another node answers at ${url}: ${status.node}`, nodes: [] }
  }

  /** A given address replaces the one in the registry, and its node may name the others for the token. */
  async #learnFrom(url: string): Promise<void> {
    const { answer, nodes } = await askNode(url, this.#token, this.#credentials.tls)
    const { cluster, node } = answer?.status ?? {}
    if (cluster !== this.#options.cluster || node === undefined || !this.#urls.has(node)) return
    const scheme = url.startsWith('https://') ? 'https://' : ''
    for (const named of nodes) {
      if (named.apiAddress === null || named.cluster !== cluster) continue
      const its = `${scheme}${named.apiAddress}`
      this.#token.learn({ url, cluster }, { url: its, cluster })
      if (this.#urls.get(named.node) === named.apiAddress) this.#urls.set(named.node, its)
    }
    this.#urls.set(node, url)
  }

  /** A node tells only its uptime. It has started again if even the earliest start that fits is later than the latest one that fitted before. */
  #processOf(node: string, askedAt: number, uptimeMs: number): string {
    const { count = 0, latest = Number.POSITIVE_INFINITY } = this.#starts.get(node) ?? {}
    const isNew = askedAt - uptimeMs > latest + START_SLACK_MS
    this.#starts.set(node, { count: count + Number(isNew), latest: performance.now() - uptimeMs })
    return String(count + Number(isNew))
  }
}

/** A node states its address itself. One that begins with a dash would be an option of `ssh`. */
function hostOf({ node, peerAddress }: ListedNode): string {
  const host = parseAddress(peerAddress)?.host ?? ''
  if (isHost(host) && !host.startsWith('-')) return host
  throw new BatonError(
    'BAD_REQUEST',
    `${node} states the address ${JSON.stringify(peerAddress)}, which names no host`,
    {
      remedy: 'correct [advertise] in its baton.toml, and restart that node by hand',
    },
  )
}

function problemOf(status: NodeStatus, top: number): string | null {
  const { role, current, resync, stalled, height, chain, engine, voting } = status
  if (status.disk.state === 'stopped')
    return `it has stopped for its full disk; if the restart would fix that, add --first ${status.node}`
  if (role === 'starting' || role === 'stopped') return `it is ${role}`
  if (resync) return `it must copy the log of its master: ${resync}`
  if (current === false) return 'it does not have the log of its master yet'
  if (stalled) return 'it waits for its sync set'
  if (height + LAG_MAX < top) return `it is ${top - height} blocks behind`
  if (engine?.problem) return `its engine cannot take part: ${engine.problem}`
  if (voting !== undefined)
    return votes(voting) ? null : `the cluster does not vote in the chain of its engine (${voting.state})`
  return chain.stands ? `the chain has stalled: ${chain.stands.why}` : null
}
