/** PL1: finds out whether the APIs of this node and of the rest of its sync set answer. */
import { connect } from 'node:net'
import { pauseAfter } from '@baton/shared/base/backoff'
import type { NodeId } from '@baton/shared/base/ids'
import { isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import type { Node } from '../node.ts'

const EVERY_MS = 2_000
const ANSWER_MS = 2_000
/** A firewall may keep the nodes from each other's API on purpose. */
const UNREACHED = { firstMs: EVERY_MS, mostMs: 60_000 }
/** Two lost packets can fail one probe. After ten minutes, another node's API counts as behind such a firewall; that node goes on probing it itself. */
const FAILURES = { least: 2, most: 300 }

interface Known {
  readonly address: string
  readonly hasAnswered: boolean
  /** In a row. */
  readonly failures: number
  readonly againAt: number
}

/** Returns the nodes whose API has answered this process before, and does not now. */
export function probeApis({ state, config, clock, job, links }: Node) {
  const known = new Map<NodeId, Known>()
  const probed = () => {
    const { members = [], syncSet = [] } = state().election.view ?? {}
    const others: readonly NodeId[] = syncSet.includes(config.node) ? syncSet : []
    const { peers } = state().election
    // RL5: a probe takes the direct way, which has failed if the link goes through a relay.
    const relayed = links()
      .open()
      .flatMap(({ node, relay }) => (relay === undefined ? [] : node))
    // A node that is down has no API either, and the election attends to that.
    const isProbed = (node: NodeId) =>
      others.includes(node) && peers.get(node)?.linkUp === true && !relayed.includes(node)
    return members.filter((one) => one.node === config.node || (isProbed(one.node) && !isOnlyOnItsHost(one)))
  }
  job({ everyMs: EVERY_MS }, async () => {
    const nodes = probed()
    for (const [node, one] of known) {
      if (one.failures > 0 && !nodes.some((each) => each.node === node)) known.set(node, { ...one, failures: 0 })
    }
    const probes = nodes.map(async ({ node, apiAddress: address }) => {
      const before = known.get(node)?.address === address ? known.get(node) : undefined
      if (before !== undefined && clock.now() < before.againAt) return
      const answers = await answersAt(address)
      const failures = answers ? 0 : (before?.failures ?? 0) + 1
      const hasAnswered =
        answers || (before?.hasAnswered === true && (node === config.node || failures < FAILURES.most))
      const againAt = hasAnswered ? 0 : clock.now() + pauseAfter(failures, UNREACHED)
      known.set(node, { address, hasAnswered, failures, againAt })
    })
    await Promise.all(probes)
  })
  return (): readonly NodeId[] =>
    [...known].flatMap(([node, one]) => (one.hasAnswered && one.failures >= FAILURES.least ? node : []))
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
    const socket = connect(address, () => {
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
