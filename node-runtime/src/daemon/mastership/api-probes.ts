/** PL1: finds out whether the APIs of this node and of the rest of its sync set answer. */
import { connect } from 'node:net'
import { pauseAfter } from '@baton/shared/base/backoff'
import type { NodeId } from '@baton/shared/base/ids'
import { isLeading } from '@baton/shared/core/node/state'
import { lookup } from '../../platform/program/name-lookups.ts'
import { isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import type { Node } from '../node.ts'

const EVERY_MS = 2_000
const ANSWER_MS = 2_000
/** A firewall may keep the nodes from each other's API on purpose. */
const UNREACHED = { firstMs: EVERY_MS, mostMs: 60_000 }
/** Two lost packets can fail one probe. */
const FAILURES_MIN = 2
/** After this time, another node's API counts as behind such a firewall; that node goes on probing it itself. */
const FAILING_MS_MAX = 600_000
/** After a cut, a standby blames its master for some seconds longer. Meanwhile it must not pass for the better node. */
const AFTER_CUT_MS = 10_000

interface Known {
  readonly address: string
  /** The last answer, or the last pause of the probes after one. Null: never, or longer ago than `FAILING_MS_MAX`. */
  readonly answeredAt: number | null
  /** In a row. */
  readonly failures: number
  readonly againAt: number
  /** When it last counted as silent. */
  readonly silentAt: number
}

/** Returns the nodes whose API has answered this process before, and does not now. */
export function probeApis({ state, config, clock, job, links }: Node, probe = answersAt) {
  const known = new Map<NodeId, Known>()
  const probed = () => {
    const { members = [], syncSet = [] } = state().election.view ?? {}
    const others: readonly NodeId[] = syncSet.includes(config.node) ? syncSet : []
    const { peers } = state().election
    // RL5: a probe takes the direct way, which has failed if the link goes through a relay.
    const relayed = links()
      .open()
      .filter(({ relay }) => relay !== undefined)
    // A node that is down has no API either, and the election attends to that.
    const isProbed = (node: NodeId) =>
      others.includes(node) && peers.get(node)?.linkUp === true && !relayed.some((one) => one.node === node)
    return members.filter((one) => one.node === config.node || (isProbed(one.node) && !isOnlyOnItsHost(one)))
  }
  const isSilent = (one: Known | undefined) =>
    one !== undefined && one.answeredAt !== null && one.failures >= FAILURES_MIN
  job({ everyMs: EVERY_MS }, async () => {
    const nodes = probed()
    for (const [node, one] of known) {
      if (nodes.some((each) => each.node === node)) continue
      const answeredAt = one.answeredAt === null ? null : clock.now()
      known.set(node, { ...one, answeredAt, failures: 0, silentAt: -Infinity })
    }
    const probes = nodes.map(async ({ node, apiAddress: address }) => {
      const before = known.get(node)?.address === address ? known.get(node) : undefined
      if (before !== undefined && clock.now() < before.againAt) return
      const answers = await probe(address)
      const now = clock.now()
      const failures = answers ? 0 : (before?.failures ?? 0) + 1
      const last = answers ? now : (before?.answeredAt ?? null)
      const answeredAt = last !== null && (node === config.node || now - last < FAILING_MS_MAX) ? last : null
      const againAt = answeredAt === null ? now + pauseAfter(failures, UNREACHED) : 0
      const silentAt = isSilent(before) ? now : (before?.silentAt ?? -Infinity)
      known.set(node, { address, answeredAt, failures, againAt, silentAt })
    })
    await Promise.all(probes)
  })
  const wasSilent = (node: NodeId, { silentAt }: Known) =>
    node !== config.node && isLeading(state()) && clock.now() - silentAt < AFTER_CUT_MS
  return (): readonly NodeId[] =>
    [...known].flatMap(([node, one]) => (isSilent(one) || wasSilent(node, one) ? node : []))
}

/** A probe of such an address would reach this host. */
function isOnlyOnItsHost({ apiAddress, peerAddress }: { readonly apiAddress: string; readonly peerAddress: string }) {
  const isLocal = (text: string) => isLoopback(parseAddress(text)?.host ?? '')
  return isLocal(apiAddress) && !isLocal(peerAddress)
}

/**
 * Opens a connection, ends its own side, and waits for the other end. The kernel accepts connections for a thread that hangs, but only the thread
 * closes them. No request is sent, so this needs no token or certificate, and is in no log.
 */
export function answersAt(text: string, limitMs = ANSWER_MS): Promise<boolean> {
  const address = parseAddress(text)
  if (address === null) return Promise.resolve(false)
  return new Promise((resolve) => {
    let isConnected = false
    const socket = connect({ ...address, lookup }, () => {
      isConnected = true
      socket.resume().end()
    })
    const settle = (answers: boolean) => {
      clearTimeout(timer)
      socket.destroy()
      resolve(answers)
    }
    // If this process has stood still, the answer may be waiting. `setImmediate` lets it in first.
    const timer = setTimeout(() => setImmediate(settle, false), limitMs).unref()
    socket.unref().on('error', () => undefined)
    socket.once('close', () => settle(isConnected))
  })
}
