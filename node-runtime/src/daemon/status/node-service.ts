/** The local HTTP API's view of a running node. */

import { BatonError } from '@baton/shared/base/errors'
import type { Height, Instant, NodeId } from '@baton/shared/base/ids'
import type { HashFunction } from '@baton/shared/base/step'
import type { Application } from '@baton/shared/core/chain/application'
import { KNOWN_RULES, rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import { answerYielding } from '@baton/shared/core/chain/proofs/queries'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { electable } from '@baton/shared/core/mastership/election/candidates'
import { unheldFor } from '@baton/shared/core/mastership/guard/held'
import { durableIndex } from '@baton/shared/core/mastership/guard/state'
import { isCurrent, isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import type { NodeStore } from '@baton/shared/core/node/store'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { RoundTrips } from '@baton/shared/insight/overview'
import type { PeerAddress, PeerLinks } from '@baton/shared/wire/peer-links'
import type { Split } from '@baton/shared/wire/split'
import type {
  ChainProgress,
  MasterAddress,
  NodeRole,
  NodeService,
  NodeStatus,
  RelayReport,
} from '../../api/node-service.ts'
import type { OperatorService } from '../../api/operator-service.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { NodeNotices } from '../../setup/identity/node-notices.ts'
import type { BlockRepair } from '../chain/snapshots/block-repair.ts'
import type { Mempool } from '../chain/transactions/mempool.ts'
import type { Greetings } from '../links/greetings.ts'
import type { EnginePart } from '../parts/engine.ts'
import type { AvailabilityRecorder } from './availability/recorder.ts'
import type { BackgroundWork } from './background-work.ts'
import { isCutOff } from './cut-off.ts'
import { healthOf, quarantineOf, type Reason, syncSetOf } from './health.ts'
import { knownMasters } from './known-masters.ts'
import { membersStatus } from './members.ts'
import { nodeOverview, siteOf } from './node-overview.ts'

export interface NodeServicePorts {
  readonly config: NodeConfig
  readonly state: () => NodeState
  readonly store: NodeStore
  readonly application: Application
  readonly hash: HashFunction
  readonly commitExecuted: () => void
  readonly links: PeerLinks
  readonly relayReport: () => RelayReport
  readonly mempool: Pick<Mempool, 'size'>
  readonly now: () => Instant
  readonly authorityConnected: () => boolean
  /** MJ1; null: the authority keeps the registry. */
  readonly arbiterNode: { readonly up: boolean; readonly operators: OperatorService } | null
  readonly metrics: () => Promise<string>
  readonly progress: () => ChainProgress
  /** What the control plane has told of a split; undefined: nothing. */
  readonly split: () => Split | null | undefined
  readonly availability: Pick<AvailabilityRecorder, 'view' | 'lastDay' | 'runAt'>
  readonly roundTrips: () => RoundTrips
  readonly engine: Pick<EnginePart, 'report' | 'reports' | 'voting'>
  /** The current problems of this node. */
  readonly reasons: () => readonly Reason[]
  readonly work: Pick<BackgroundWork, 'stuck'>
  readonly repair: Pick<BlockRepair, 'damaged' | 'failed'>
  readonly version: string
  /** All other nodes: those in the configuration, and those that joined later (ID3). */
  readonly peers: () => ReadonlyMap<NodeId, PeerAddress>
  readonly notices: Pick<NodeNotices, 'aboutKeys' | 'all' | 'trust'>
  readonly takeNotice: NodeService['takeNotice']
  /** API addresses, sites, program versions and last errors of other nodes, as they have told them. */
  readonly greetings: Pick<Greetings, 'apiAddresses' | 'sites' | 'ended' | 'programsOf'>
}

export function nodeService(ports: NodeServicePorts): NodeService {
  const { state, store, hash, application, config } = ports
  const startedAt = ports.now()

  function master(): MasterAddress | null {
    const own = state().election.own
    if (own === null) return null
    if (own.node === config.node) return { node: own.node, apiAddress: config.advertise.api }
    const listed = state().election.view?.members.find(({ node }) => node === own.node)
    return { node: own.node, apiAddress: ports.greetings.apiAddresses.get(own.node) ?? listed?.apiAddress ?? null }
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
    return unheldFor(state().guard, ports.now()) >= patienceMs(state().config.election)
  }

  function status(): NodeStatus {
    // Whoever has seen a height finds it in the database, also if this process is killed now.
    ports.commitExecuted()
    const { election, guard, chain } = state()
    const token = election.own?.token
    const heard = election.authority.answeredAt
    const { tip } = chain
    const linked = ports.links.open().map(({ node }) => node)
    const unreached = [...ports.peers().keys()].filter((node) => !ports.links.isHeard(node))
    return {
      network: config.genesis.network,
      cluster: config.cluster,
      node: config.node,
      site: config.site,
      version: ports.version,
      role: role(),
      generation: token?.generation ?? (0 as never),
      epoch: token?.epoch ?? (0 as never),
      master: master(),
      syncSet: syncSetOf(state()),
      height: tip.height,
      blockHash: tip.height === 0 ? null : tip.hash,
      chain: ports.progress(),
      split: ports.split(),
      blocks: { first: firstBlock(store), damaged: ports.repair.damaged },
      stuck: ports.work.stuck(),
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
      engine: ports.engine.report(),
      voting: ports.engine.voting(),
      quarantine: quarantineOf(state()),
      stalled: isStalled(),
      resync: state().log.resync,
      authority: {
        connected: ports.authorityConnected(),
        heardMsAgo: heard === null ? null : Math.round(ports.now() - heard),
      },
      arbiter: arbiter(),
      peers: {
        connected: linked.length,
        configured: ports.peers().size,
        programs: ports.greetings.programsOf(linked),
        unreached: unreached.map((node) => ({ node, site: siteOf(ports, node), ...ports.links.whyMissing(node) })),
      },
      links: ports.relayReport(),
      roundTrips: ports.roundTrips(),
      lastDay: ports.availability.lastDay(),
      mempool: ports.mempool.size,
      uptimeMs: Math.round(ports.now() - startedAt),
      residentBytes: process.memoryUsage.rss(),
    }
  }

  /** Before the first change, the file of this node may replace values of genesis. */
  function policy(): NonNullable<NodeStatus['policy']> {
    const { policies, election, guard } = state().config
    const { sequence, policy } = policies.get(config.cluster)!
    const { heartbeatMs, suspectAfterMs } = election
    return { number: sequence, ...policy, heartbeatMs, suspectAfterMs, syncReplicas: guard.syncReplicas }
  }

  function arbiter(): NodeStatus['arbiter'] {
    const { arbiterNode } = ports
    return arbiterNode === null
      ? { kind: 'edge', inReach: ports.authorityConnected() }
      : { kind: 'majority', inReach: arbiterNode.up }
  }

  return {
    operators: ports.arbiterNode?.operators ?? null,
    master,
    masters: () =>
      knownMasters(config, state(), ports.links, ports.greetings, ports.peers(), ports.notices.aboutKeys()),
    readableTip() {
      ports.commitExecuted()
      return tipHeight(state())
    },
    *query(path) {
      try {
        const answer = yield* answerYielding(state().chain, path, { hash, reader: store, application })
        if (!answer.ok) throw new BatonError(answer.code, answer.why)
        return answer.value
      } catch (error) {
        ports.repair.failed(error)
        throw error
      }
    },
    status,
    overview: () => nodeOverview(ports),
    availability: (period) => ports.availability.view(period),
    votesAt: (height) => ports.availability.runAt(height),
    genesis: () => config.genesis,
    notices: () => ports.notices.all(),
    takeNotice: ports.takeNotice,
    health: () => ({ voting: ports.engine.voting(), ...healthOf(ports.reasons(), !isLeading(state())) }),
    isMaster: () => isLeading(state()),
    isStandby,
    isCutOff: () => isCutOff(state(), ports.links, ports.now()),
    metrics: ports.metrics,
  }
}
