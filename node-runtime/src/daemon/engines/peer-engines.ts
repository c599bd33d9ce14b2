/** SG7, SG8: the nodes of a cluster tell each other about their engines. So each one knows whether the cluster votes, also without a control plane. */

import type { ErrorCode } from '@baton/shared/base/errors'
import type { ClusterId, Instant, NodeId } from '@baton/shared/base/ids'
import type { EngineReport, NodeEngine, PeerEngineReport, StrandedVotes } from '@baton/shared/formats/engine-report'
import type { EngineReportMessage } from '@baton/shared/formats/peer-messages'
import { peerEngineReportSchema } from '@baton/shared/wire/control-schemas'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'

export interface PeerEnginesPorts {
  readonly cluster: ClusterId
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

  constructor(ports: PeerEnginesPorts) {
    this.#ports = ports
  }

  look(): void {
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
    return this.#peers().flatMap(({ node }) => {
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
