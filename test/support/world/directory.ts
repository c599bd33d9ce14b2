/**
 * The directory of the network: the real audit machine and the real witness of splits. Masters' reports and findings reach it as their daemons would
 * send them. It sends orders and news of silent clusters to the authorities. Only the proofs of changes, the master table and the
 * standing order are on its disk.
 */

import {
  type ClusterId,
  compareTokens,
  type Jws,
  type NodeId,
  type SiteId,
  sameToken,
  type Token,
  type UnixMs,
} from '@baton/shared/base/ids'
import { createAudit, step } from '@baton/shared/core/mastership/audit/machine'
import { decidedHeight } from '@baton/shared/core/mastership/audit/members'
import { raisedCounters } from '@baton/shared/core/mastership/audit/tallies'
import type {
  ActiveOrder,
  AuditInput,
  AuditSend,
  AuditState,
  AuditStep,
  MissedRun,
  Reporter,
  ResultEntry,
} from '@baton/shared/core/mastership/audit/types'
import { type Cut, hearCut, NEW_WITNESS } from '@baton/shared/core/mastership/placement/witness'
import { cutOf } from '@baton/shared/core/mastership/registry/nodes/cut'
import { linesAfter } from '@baton/shared/core/membership/exchange'
import type { NodeEvent, NodeSend } from '@baton/shared/core/node/io'
import { findingOf } from '@baton/shared/core/node/results/findings'
import { dueReport, type Gathered, gather, reportEveryMs } from '@baton/shared/core/node/results/reporting'
import { isLeading } from '@baton/shared/core/node/state'
import type { AuditPolicy } from '@baton/shared/formats/genesis/audit-policy'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { ResultReport } from '@baton/shared/formats/statements/types'
import type { WorldAuthority } from './authority.ts'
import type { EdgeAdversity } from './edge.ts'
import type { Host } from './host.ts'
import { StoredProofs } from './node-members.ts'
import type { Schedule } from './schedule.ts'
import type { Signer } from './signatures.ts'
import { keyOf, openCredential } from './statements.ts'

type Master = Extract<AuditInput, { readonly kind: 'master' }>
type Accusation = Extract<AuditInput, { readonly kind: 'accusation' }>

/** What a lying master reports to the directory instead of the truth. */
export type Slander = (
  host: Host,
  report: ResultReport,
  masters: ReadonlyMap<ClusterId, Reporter>,
) => { readonly report: ResultReport; readonly accusations: readonly Accusation[] }

/** Time within which the available majority of a cluster decides. */
const DECIDED_MS = 1_000
/** The longest time until the directory gets the proof of a change. Mostly it is much shorter. */
const PROOF_MS = 4_000

export interface DirectoryPorts {
  readonly schedule: Schedule
  readonly policy: Partial<AuditPolicy> & Pick<AuditPolicy, 'recoverAfterMs'>
  readonly founders: MemberList
  readonly preferredSite: SiteId | null
  readonly hosts: ReadonlyMap<NodeId, Host>
  readonly authorities: ReadonlyMap<ClusterId, WorldAuthority>
  readonly signer: Signer
  readonly up: () => boolean
  readonly adversity: () => EdgeAdversity
  readonly latencyMs: () => number
  /** Draws from [0, 1). */
  readonly draw: () => number
  readonly slander: Slander | null
  readonly reports: (host: Host, report: ResultReport) => void
  readonly stepped: (before: AuditState, input: AuditInput, step: AuditStep) => void
  readonly restarted: (activeOrder: ActiveOrder | null) => void
}

export class WorldDirectory {
  state: AuditState
  readonly proofs: StoredProofs
  readonly #ports: DirectoryPorts
  readonly #masters = new Map<ClusterId, Master>()
  readonly #gathered = new Map<Host, { readonly life: number; readonly gathered: Gathered }>()
  #isTakingProofs = false
  #orderOnDisk: ActiveOrder | null = null
  #witness = NEW_WITNESS
  /** Clusters whose authority has last told of a cut. */
  readonly #cut = new Set<ClusterId>()

  constructor(ports: DirectoryPorts) {
    this.#ports = ports
    this.proofs = new StoredProofs(ports.founders)
    this.state = this.#create()
    const everyMs = reportEveryMs(ports.policy.recoverAfterMs)
    const tick = () => {
      ports.schedule.after(everyMs, tick)
      for (const host of ports.hosts.values()) this.#report(host)
      if (ports.up()) this.#step({ kind: 'tick' })
    }
    ports.schedule.after(everyMs, tick)
  }

  /** Loses its memory. */
  restart(): void {
    this.state = this.#create()
    this.#witness = NEW_WITNESS
    this.#ports.restarted(this.#orderOnDisk)
    for (const master of this.#masters.values()) this.#step(master)
  }

  /** Loses its disk, and learns the grants of the registries that decide. The members must not have changed. */
  wipe(): void {
    this.#masters.clear()
    this.#orderOnDisk = null
    this.restart()
    for (const authority of this.#ports.authorities.values()) {
      const view = authority.view()
      if (view?.frozen === null) this.learn(view)
    }
  }

  /** An authority has made a grant. This message is never lost, but may arrive out of order. */
  learn({ credential }: RegistryView): void {
    const grant = openCredential(credential)?.grant
    if (grant === undefined) return
    this.#later(() => {
      const { cluster, generation, epoch, node, recovering } = grant
      const known = this.#masters.get(cluster)
      if (known !== undefined && compareTokens(grant, known.by) <= 0) return
      const master: Master = { kind: 'master', by: { cluster, generation, epoch, node }, recovering }
      this.#masters.set(cluster, master)
      this.#step(master)
    })
  }

  /** A node sends proofs that the directory lacks. Those that come while it works on others are sent again. */
  offerProofs(lines: readonly Jws[]): void {
    const { schedule, draw, up } = this.#ports
    if (lines.length === 0 || this.#isTakingProofs) return
    this.#isTakingProofs = true
    schedule.after(PROOF_MS * draw() ** 4, () => {
      this.#isTakingProofs = false
      const { continued } = this.proofs.known
      if (!up() || !this.proofs.take(lines)) return
      if (this.proofs.known.continued !== continued) return this.restart()
      this.#step({ kind: 'members', members: this.proofs.known.longest })
      for (const master of this.#masters.values()) this.#step(master)
    })
  }

  fetchProofs(after: number, answer: (lines: readonly Jws[]) => void): void {
    this.#carry(() => answer(linesAfter(this.proofs, after)))
  }

  /** An authority has heard a report. It tells of a cut in its cluster, and of its end (SP2). */
  heardBy(authority: WorldAuthority): void {
    const { cluster, state, clock } = authority
    const cut = cutOf(state, { now: clock.now(), wallClock: clock.wall() as UnixMs })
    if (cut !== null) this.#cut.add(cluster)
    else if (!this.#cut.delete(cluster)) return
    this.#carry(() => this.hearCut(cluster, cut))
  }

  hearCut(cluster: ClusterId, cut: Cut | null): void {
    const { schedule, authorities, preferredSite } = this.#ports
    const masters = [...this.#masters.values()].map(({ by, recovering }) => ({ ...by, recovering }))
    const context = {
      now: schedule.now,
      members: this.state.members,
      decided: decidedHeight(this.state),
      masters,
      preferredSite,
    }
    const { witness, move } = hearCut(this.#witness, cluster, cut, context)
    this.#witness = witness
    if (move !== null) this.#carry(() => authorities.get(cluster)!.input({ kind: 'move', ...move }))
  }

  gather(host: Host, { entry, missed }: Extract<NodeSend, { kind: 'result' }>): void {
    this.#gathered.set(host, { life: host.life, gathered: gather(this.#gatheredBy(host), entry, missed) })
  }

  /** Findings are sent at once. Those that carry their own proof are verified here, with the keys of the masters concerned. */
  found(host: Host, events: readonly NodeEvent[]): void {
    if (events.length === 0 || !isLeading(host.state)) return
    for (const event of events) {
      const finding = findingOf(event, reporterOf(host), (cluster, token) => this.#holderOf(cluster, token))
      if (finding === null || (event.kind === 'equivocation' && !this.#verifies(event))) continue
      this.#from(host, reporterOf(host), finding)
    }
  }

  #report(host: Host): void {
    const { slander, reports } = this.#ports
    if (!host.alive || host.frozen) return
    const due = dueReport(host.state, this.#gatheredBy(host), host.clock.now(), host.session !== null)
    this.#gathered.set(host, { life: host.life, gathered: due.gathered })
    if (due.report === null) return
    const masters = new Map([...this.#masters].map(([cluster, { by }]) => [cluster, by]))
    const said = slander?.(host, due.report, masters)
    const { results, missed = [], heard } = said?.report ?? due.report
    const by = reporterOf(host)
    reports(host, due.report)
    this.#from(host, by, {
      kind: 'report',
      by,
      results: results as readonly ResultEntry[],
      missed: missed as readonly MissedRun[],
      heard,
    })
    for (const accusation of said?.accusations ?? []) this.#from(host, by, accusation)
  }

  #gatheredBy(host: Host): Gathered {
    const known = this.#gathered.get(host)
    return known?.life === host.life ? known.gathered : { results: [], missed: [], reportedAt: host.clock.now() }
  }

  /** Only the current master of a cluster, under its current token, may report for it. */
  #from(host: Host, by: Reporter, input: AuditInput): void {
    if (host.session === null) return
    this.#carry(() => {
      const known = this.#masters.get(by.cluster)?.by
      if (known?.node !== by.node || !sameToken(known, by)) return
      this.#step(input)
    })
  }

  #step(input: AuditInput): void {
    const before = this.state
    const done = step(before, input, { now: this.#ports.schedule.now })
    this.state = done.state
    for (const { order } of done.write) this.#orderOnDisk = order
    this.#ports.stepped(before, input, done)
    for (const { stored, tally } of raisedCounters(before, done.state, this.#ports.schedule.now))
      this.#carry(() => this.#ports.authorities.get(stored.by.cluster)!.input({ kind: 'tally', ...tally }))
    for (const send of done.send) this.#tell(send)
  }

  #tell(send: AuditSend): void {
    const { authorities } = this.#ports
    const authority = authorities.get(send.cluster)!
    if (send.kind === 'foreignSilence') {
      const { reporters, clusters, silentForMs } = send
      this.#carry(() => authority.input({ kind: 'foreignSilence', reporters, clusters, silentForMs }))
      return
    }
    const { order, bars } = send
    this.#carry(() => {
      authority.input({ kind: 'order', ...order, bars })
      const answer = () => {
        const { registry } = authority.state
        const taken = registry.status === 'founded' && registry.ordersSeen.includes(order.id)
        this.#carry(() => this.#step({ kind: taken ? 'orderTaken' : 'orderEnded', id: order.id }))
      }
      // MJ1: arbiter nodes need time to decide.
      if (authority.arbiter === 'majority') this.#ports.schedule.after(DECIDED_MS, answer)
      else answer()
    })
  }

  /** The message takes time, and may be lost or duplicated. */
  #carry(act: () => void): void {
    const { adversity, draw } = this.#ports
    const { loss, duplication } = adversity()
    if (loss > 0 && draw() < loss) return
    this.#later(act)
    if (duplication > 0 && draw() < duplication) this.#later(act)
  }

  #later(act: () => void): void {
    const { schedule, adversity, latencyMs, up } = this.#ports
    schedule.after(latencyMs() * adversity().slowness, () => {
      if (up()) act()
    })
  }

  #holderOf(cluster: ClusterId, token: Token): NodeId | null {
    return this.#ports.authorities.get(cluster)?.grants.find((grant) => sameToken(grant, token))?.node ?? null
  }

  #verifies({ evidence }: Extract<NodeEvent, { kind: 'equivocation' }>): boolean {
    const { signer } = this.#ports
    return [evidence.first, evidence.second].every((act) => {
      const node = this.#holderOf(act.cluster, act)
      if (node === null) return false
      return 'type' in act ? signer.isVote(keyOf(node), act) : signer.isProposal(keyOf(node), act)
    })
  }

  #create(): AuditState {
    return createAudit(this.proofs.known.longest, this.#ports.policy, this.#orderOnDisk)
  }
}

function reporterOf({ cluster, node, state }: Host): Reporter {
  const { generation, epoch } = state.guard.token
  return { cluster, generation, epoch, node }
}
