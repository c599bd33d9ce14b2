/** SG7, SG8: the nodes of a cluster tell each other about their engines. So each one knows whether the cluster votes, also without a control plane. */

import type { ErrorCode } from '@baton/shared/base/errors'
import type { ClusterId, Instant, NodeId } from '@baton/shared/base/ids'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import type { NodeState } from '@baton/shared/core/node/state'
import type { EngineReport, NodeEngine, PeerEngineReport, StrandedVotes } from '@baton/shared/formats/engine-report'
import { ENGINE_REPORT_SINCE, type EngineReportMessage } from '@baton/shared/formats/peer-messages'
import { peerEngineReportSchema } from '@baton/shared/wire/control-schemas'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'

export interface PeerEnginesPorts {
  readonly cluster: ClusterId
  readonly state: () => NodeState
  readonly linked: () => readonly LinkedPeer[]
  readonly send: (to: NodeId, message: EngineReportMessage) => void
  /** Undefined while this node knows of no engine in its cluster. */
  readonly own: () => EngineReport | undefined
  readonly stranded?: () => StrandedVotes | undefined
  readonly heard: (node: NodeId, hasEngine: boolean) => void
  readonly refused: (from: NodeId, code: ErrorCode, why: string) => void
  readonly now: () => Instant
}

/** How often the owner calls `look`. */
export const TELL_MS = 1_000
const FRESH_MS = 4 * TELL_MS

export class PeerEngines {
  readonly #ports: PeerEnginesPorts
  readonly #told = new Map<NodeId, { readonly report: PeerEngineReport; readonly at: Instant }>()
  /** The last height that the cluster had signed at the last look. */
  #signed: number | undefined

  constructor(ports: PeerEnginesPorts) {
    this.#ports = ports
  }

  look(): void {
    this.#noticeOlderSigner()
    const report = this.#ports.own()
    if (report !== undefined) for (const { node } of this.#peers()) this.#tell(node, report)
  }

  linkOpened({ node, cluster }: LinkedPeer): void {
    this.#told.delete(node)
    if (cluster === this.#ports.cluster) this.#tell(node, this.#ports.own())
  }

  onPeer(from: NodeId, { report: text }: EngineReportMessage): void {
    const { refused, heard, now } = this.#ports
    if (!this.#peers().some(({ node }) => node === from)) {
      refused(from, 'PEER_UNEXPECTED', 'a report about the engine of another cluster')
      return
    }
    const report = text === '' ? undefined : reportIn(text)
    if (report === null) {
      refused(from, 'PEER_MALFORMED', 'a report about an engine that cannot be read')
      return
    }
    if (report !== undefined) this.#told.set(from, { report, at: now() })
    heard(from, report !== undefined && report.kind !== 'missing')
  }

  /** The reports of the linked nodes that are fresh. */
  reports(): readonly NodeEngine[] {
    return this.#peers().flatMap(({ node, protocol }) => {
      if (protocol < ENGINE_REPORT_SINCE) return this.#byHeartbeat(node)
      const told = this.#told.get(node)
      if (told === undefined || !this.#isFresh(told.at)) return []
      const { stranded: _, ...report } = told.report
      return [{ node, ...report }]
    })
  }

  /** SG15. A vote stays valid, so the report need not be fresh. */
  stranded(): readonly StrandedVotes[] {
    return [...this.#told.values()].flatMap(({ report }) => report.stranded ?? [])
  }

  /** An older node tells only whether it is electable, which includes its engine. */
  #byHeartbeat(node: NodeId): readonly NodeEngine[] {
    const { heartbeat = null, heardAt = null } = this.#ports.state().election.peers.get(node) ?? {}
    const isReady = heartbeat?.electable === true && heardAt !== null && this.#isFresh(heardAt)
    return isReady ? [{ node, problem: null, chain: null }] : []
  }

  /** An older master does not say that it has an engine, but its log shows that it signs. One entry proves nothing: the last one stays for ever. */
  #noticeOlderSigner(): void {
    const state = this.#ports.state()
    const [before, signed] = [this.#signed, signStateOf(state).last?.height]
    this.#signed = signed
    const master = this.#peers().find(({ node }) => node === state.election.own?.node)
    if (master === undefined || master.protocol >= ENGINE_REPORT_SINCE) return
    if (before !== undefined && signed !== undefined && signed > before) this.#ports.heard(master.node, true)
  }

  #tell(node: NodeId, report: EngineReport | undefined): void {
    const text = report === undefined ? '' : JSON.stringify({ ...report, stranded: this.#ports.stranded?.() })
    this.#ports.send(node, { t: 'engineReport', report: text })
  }

  #isFresh(at: Instant): boolean {
    return this.#ports.now() - at < FRESH_MS
  }

  #peers(): readonly LinkedPeer[] {
    return this.#ports.linked().filter(({ cluster }) => cluster === this.#ports.cluster)
  }
}

function reportIn(text: string): PeerEngineReport | null {
  try {
    return peerEngineReportSchema.parse(JSON.parse(text))
  } catch {
    return null
  }
}
