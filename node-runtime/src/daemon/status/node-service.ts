/** The local HTTP API's view of a running node. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Height, Jws, NodeId } from '@baton/shared/base/ids'
import { KNOWN_RULES, rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { electable } from '@baton/shared/core/mastership/election/candidates'
import { unheldFor } from '@baton/shared/core/mastership/guard/held'
import { durableIndex } from '@baton/shared/core/mastership/guard/state'
import { newestLines } from '@baton/shared/core/membership/exchange'
import { isCurrent, isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { hasLeft } from '@baton/shared/core/node/voters'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { listsAt } from '@baton/shared/formats/node-errors'
import { LINKING_MS } from '@baton/shared/insight/overview'
import type {
  KnownNode,
  MasterAddress,
  MastersAnswer,
  NodeRole,
  NodeService,
  NodeStatus,
} from '../../api/node-service.ts'
import { VERSION } from '../../platform/program/version.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { checkedQuery } from '../chain/verification/checked-query.ts'
import { isValidatorOnly } from '../engines/validator-only.ts'
import type { Greetings } from '../links/greetings.ts'
import type { Node } from '../node.ts'
import { type HeardLinks, whyStale } from './cut-off.ts'
import { healthOf, quarantineOf, syncSetOf, validatorHealth } from './health.ts'
import { holdReaders } from './held-readers.ts'
import { membersStatus } from './members.ts'
import { nodeOverview } from './node-overview.ts'
import { whyNotReady } from './readiness.ts'
import type { ServiceSources } from './service-sources.ts'

export function nodeService(host: Node, sources: ServiceSources): NodeService {
  const { state, store, applications, config, clock, notices, links } = host
  const { membership, greetings, operators, availability, repair } = sources
  const startedAt = clock.now()
  const answer = checkedQuery(sha256, store, host.receipts)
  const stale = (isOfCluster = false) =>
    whyStale(state(), isOfCluster ? null : links(), clock.now(), membership.departure() !== null)

  function master(): MasterAddress | null {
    const own = state().election.own
    if (own === null) return null
    if (own.node === config.node) return { node: own.node, apiAddress: config.advertise.api }
    const listed = state().election.view?.members.find(({ node }) => node === own.node)
    return { node: own.node, apiAddress: greetings.apiAddresses.get(own.node) ?? listed?.apiAddress ?? null }
  }

  function role(): NodeRole {
    const { kind } = state().election.role
    if (isLeading(state())) return 'master'
    // A restarted master holds its token, but does not lead yet (RG2).
    if (kind === 'starting' || kind === 'master') return 'starting'
    if (kind === 'stopped') return 'stopped'
    return isStandby() ? 'standby' : 'ordinary'
  }

  function isStandby(): boolean {
    const { election, log } = state()
    const { view, own } = election
    // EL6: the registry may not know yet that this node would not be a candidate.
    if (isLeading(state()) || log.resync !== null || own?.node === config.node) return false
    return view?.syncSet.includes(config.node) ?? false
  }

  function isStalled(): boolean {
    return unheldFor(state().guard, clock.now()) >= patienceMs(state().config.election)
  }

  function status(): NodeStatus {
    const { election, guard, chain } = state()
    const token = election.own?.token
    const { tip } = chain
    const { continuations = [] } = host.notices.trust
    return {
      network: config.genesis.network,
      cluster: config.cluster,
      node: config.node,
      site: config.site,
      version: VERSION,
      role: role(),
      generation: token?.generation ?? (0 as never),
      epoch: token?.epoch ?? (0 as never),
      master: master(),
      syncSet: syncSetOf(state()),
      height: tip.height,
      blockHash: tip.height === 0 ? null : tip.hash,
      resultHash: tip.result,
      genesis: chain.genesis,
      rules: {
        version: rulesAt(chain.votes, (tip.height + 1) as Height),
        known: KNOWN_RULES,
        named: Object.fromEntries(chain.votes.named),
        from: Object.fromEntries(chain.votes.from),
      },
      policy: policy(),
      members: membersStatus(chain),
      durableIndex: durableIndex(guard),
      heldIndex: guard.role.kind === 'leading' ? guard.role.held : guard.knownHeld,
      current: isCurrent(state()),
      electable: electable(election),
      quarantine: quarantineOf(state()),
      ...listsAt(election.view ?? {}, clock.wallNow()),
      stalled: isStalled(),
      resync: state().log.resync,
      // `roll --since` concludes from this which configuration the node has read, so the time to load counts.
      uptimeMs: Math.round(process.uptime() * 1_000),
      ...(continuations.length > 0 && { continuations: continuations.map(({ height, time }) => ({ height, time })) }),
      residentBytes: process.memoryUsage.rss(),
      ...host.featureStatus(),
    } as NodeStatus
  }

  /** Before the first change, the file of this node may replace values of genesis. */
  function policy(): NonNullable<NodeStatus['policy']> {
    const { policies, election, guard } = state().config
    const { sequence, policy } = policies.get(config.cluster)!
    const { heartbeatMs, suspectAfterMs } = election
    return { number: sequence, ...policy, heartbeatMs, suspectAfterMs, syncReplicas: guard.syncReplicas }
  }

  return {
    operators,
    master,
    masters: () =>
      knownMasters(
        config,
        state(),
        links(),
        greetings,
        membership.book.peers(),
        notices.aboutKeys(),
        newestLines(notices.continuations()),
      ),
    readableTip: () => tipHeight(state()),
    awaitBlock: holdReaders(host),
    *query(path) {
      try {
        return yield* answer(state().chain, applications.next(state().chain), path)
      } catch (error) {
        repair.failed(error)
        throw error
      }
    },
    status,
    overview: () => nodeOverview(host, sources, clock.now() - startedAt < LINKING_MS),
    availability: (period) => availability.view(period),
    votesAt: (height) => availability.runAt(height),
    genesis: () => config.genesis,
    notices: () => notices.all(),
    takeNotice: (statement) => membership.takeNotice(statement),
    health() {
      const [voting, said, isMaster] = [host.readStatus('voting'), host.alerts.reasons(), isLeading(state())]
      const isByVotes = isMaster && voting !== undefined && isValidatorOnly(state())
      return { voting, ...(isByVotes ? validatorHealth(said, voting) : healthOf(said, !isMaster)) }
    },
    isMaster: () => isLeading(state()),
    isStandby,
    stale,
    readiness(isOfCluster) {
      // A node that alone misses the other members could not replace its master, so a budget must not count it.
      const why = whyNotReady(
        state(),
        stale(isOfCluster && !sources.chain.movesUnreached()),
        sources.disks,
        clock.now(),
      )
      return { node: config.node, ready: why === null, why }
    },
    async canStop(takesTurn) {
      const why = await sources.askToStop(takesTurn)
      const leader = state().election.own?.node
      const linked = leader !== undefined && (leader === config.node || links().isHeard(leader))
      return {
        node: config.node,
        role: role(),
        linked,
        canStop: why === null,
        why,
        alerts: host.alerts.reasons().map(({ code }) => code),
        pendingAlerts: host.readStatus('pendingAlerts') ?? [],
      }
    },
    metrics() {
      host.emit('metrics')
      return host.metrics.render()
    },
  }
}

/**
 * The masters that this node knows and can prove, for clients that cannot or need not ask the control plane (NW1, NW2).
 * @param said API addresses from the greetings of nodes, and the errors with which nodes have ended
 * @param peers all other nodes, including those that joined later
 * @param notices which keys count since genesis; the answer has none if this is empty
 */
export function knownMasters(
  config: NodeConfig,
  state: NodeState,
  links: HeardLinks,
  { apiAddresses, ended }: Pick<Greetings, 'apiAddresses' | 'ended'>,
  peers: ReadonlyMap<NodeId, { readonly cluster: ClusterId }>,
  notices: readonly Jws[] = [],
  continuations: readonly Jws[] = [],
): MastersAnswer {
  const listed = new Map((state.election.view?.members ?? []).map(({ node, apiAddress }) => [node, apiAddress]))
  const addressOf = (node: NodeId): string | null =>
    node === config.node ? config.advertise.api : (apiAddresses.get(node) ?? listed.get(node) ?? null)
  const masters = [...state.peers.masterships.values()]
    .filter(({ cluster }) => !hasLeft(state, cluster))
    .map(({ cluster, generation, epoch, node, recovering, credential }) => {
      return { cluster, generation, epoch, node, recovering, apiAddress: addressOf(node), credential }
    })
  const clusters = new Map([
    [config.node, config.cluster],
    ...[...peers].map(([node, peer]) => [node, peer.cluster] as const),
  ])
  const nodes = [...clusters].flatMap(([node, cluster]): KnownNode[] => {
    const apiAddress = addressOf(node)
    if (apiAddress === null) return []
    const height = node === config.node ? tipHeight(state) : state.peers.heights.get(node)
    const linked = node === config.node || links.isHeard(node)
    const error = linked ? undefined : ended.get(node)
    const known = { ...(height === undefined ? {} : { height }), ...(error === undefined ? {} : { ended: error }) }
    return [{ cluster, node, apiAddress, linked, ...known }]
  })
  const unseen = [...clusters].flatMap(([node, cluster]) => (addressOf(node) === null ? [{ cluster, node }] : []))
  const changes = state.chain.members.changes.length
  return {
    network: config.genesis.network,
    masters: masters.sort((a, b) => (a.cluster < b.cluster ? -1 : 1)),
    nodes,
    ...(unseen.length === 0 ? {} : { unseen }),
    ...(notices.length === 0 ? {} : { notices }),
    ...(changes === 0 ? {} : { changes }),
    ...(continuations.length === 0 ? {} : { continuations }),
  }
}
