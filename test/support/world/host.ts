/**
 * One host: its disk, and its process in virtual time. The process runs the daemon's `StepScheduler`, which decides the order
 * of inputs and what waits for a commit. A crash before the commit loses the writes, but not what has left already.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import {
  type ClusterId,
  compareTokens,
  type Hash,
  type Instant,
  type Jws,
  type LogIndex,
  type NodeId,
  type SiteId,
  sameToken,
  type Token,
  type UnixMs,
} from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Application } from '@baton/shared/core/chain/application'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { NO_TOKEN } from '@baton/shared/core/mastership/election/known'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeContext, NodeEvent, NodeInput, NodeSend } from '@baton/shared/core/node/io'
import { nodeStep } from '@baton/shared/core/node/machine'
import type { NodeState } from '@baton/shared/core/node/state'
import { StepScheduler } from '@baton/shared/core/node/step-scheduler'
import type { NodeWrite } from '@baton/shared/core/node/store'
import type { NumberedPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import { MemoryDisk, MemoryStore } from '../memory-store.ts'
import type { WorldAuthority } from './authority.ts'
import { Clock } from './clock.ts'
import { certificateIn, damaged } from './decoded.ts'
import type { HostPorts } from './host-ports.ts'
import { modulesBeside } from './modules.ts'

/** What a master considers held. Checked against the disks when its step is released. */
export interface HeldClaim {
  readonly token: Token
  readonly index: LogIndex
  readonly hash: Hash
  /** Where the log of this mastership begins: everything below was held before it. */
  readonly barrier: LogIndex
}

const LAZY_COMMIT_MS = 25

export class Host {
  readonly node: NodeId
  /** Identifies this machine: two copies of a node have the same name, but different places (`twins.ts`). */
  readonly place: string
  readonly cluster: ClusterId
  readonly site: SiteId
  priority = 0
  disk = new MemoryDisk()
  store = new MemoryStore(this.disk)
  state: NodeState = undefined as never
  /** Raised by each start and each death, so that leftovers of an earlier process are ignored. */
  life = 0
  alive = false
  frozen = false
  session: string | null = null
  /** RG13: where the address of the control plane leads for this host. Null: to the deciding authority. */
  address: WorldAuthority | null = null
  /** RG13: the node lies, and shows a view of a far generation. */
  inventsView = false
  readonly clock: Clock
  /** The node belongs to a lying cluster, so that its disk and messages prove nothing about the core. */
  traitor = false
  /** The process computes wrong results and reports them, so its disk says nothing about the right chain. */
  miscounts = false
  /** Then a copy of its disk may have wrong results too. */
  hasMiscounted = false
  /** Replaces the application of a node or cluster that computes wrong results. */
  ownApplication: Application | null = null
  /** Which commits fail: only the next one, or all while the disk is full. */
  diskFault: 'none' | 'syncFails' | 'full' = 'none'
  /** When the running or last commits end, that of an arbiter node among them (MJ1). */
  commitsUntil = 0
  /** Factor by which commits take longer. */
  diskSlowness = 1
  /** SP4: added to each commit, before each batch, and to the way of each message. EL11: before each further slice of a block. */
  slowness: { diskMs: number; processorMs: number; linkMs: number; sliceMs?: number } = {
    diskMs: 0,
    processorMs: 0,
    linkMs: 0,
  }
  /** The share of its commits that `slowness.diskMs` delays. */
  slowShare = 1
  /** The share of its packets to and from other members that must be sent again. */
  uplinkLoss = 0
  /** The same within its cluster. */
  clusterLoss = 0
  isApiHung = false
  isSignerSlow = false
  /** RG13: the join token that signed its certificate has expired, so only a registry that knows the node, or its record, admits it. */
  hasExpiredToken = false
  /** Gets the time of each commit. */
  onCommit: ((ms: number) => void) | null = null
  /** ID8: nodes whose key is revoked, as stored on its disk. After a wipe the host is told again. */
  revoked: ReadonlySet<NodeId> = new Set()
  /** MB42: the proofs of changes on its disk. A disk that is replaced has none. */
  proofs: readonly Jws[] = []
  /** PO1: the changed policies on its disk. A disk that is replaced has none. */
  policies: ReadonlyMap<ClusterId, NumberedPolicy> = new Map()
  /** The disk was emptied or put back, and part of its content is still missing. */
  wiped = false
  /** The disk was replaced by an empty one, not by an older copy, so the node can tell that its log is lost. */
  emptied = false
  /** How often the disk was put back, emptied or damaged. */
  lostDisks = 0
  /** Each disk that an older copy has replaced, and that copy. */
  readonly rollbacks: { readonly lost: MemoryDisk; readonly put: MemoryDisk }[] = []
  /** RT11: a folder with the blocks of this disk. It outlasts the loss of the host's own disk. */
  archive: MemoryDisk | null = null
  /** The last entry that a replaced disk had. Its acknowledgement may still be under way. */
  #forgotUpTo = 0
  /** The highest token that a replaced disk had. */
  #forgotUnder: Token = NO_TOKEN
  /** The life in which a log entry became unreadable. The next process finds the damage. */
  #tornIn = -1
  readonly mempool = new Map<Hash, SignedTransaction>()
  /** What clients have sent to this follower, until it has executed it. */
  readonly waiting = new Map<Hash, SignedTransaction>()
  readonly events: { readonly at: Instant; readonly event: NodeEvent }[] = []
  readonly executed = new Map<number, { readonly hash: Hash; readonly result: Hash }>()
  /** Height of the last block that would survive a crash now. */
  durableTip = 0
  /** Heights whose decision was compacted, but would be in the log again after a crash now. */
  readonly droppedDecisions = new Set<number>()
  /** The highest promised token that would survive a crash now. */
  durableToken: Token | null = null
  /** Log entries from this index on are not committed. */
  #uncommittedFrom = Number.POSITIVE_INFINITY
  /** Each process has its own. */
  #scheduler = this.#newScheduler()
  #due = false
  #committing = false
  /** Some writes are applied and not committed. */
  #isDirty = false
  #lazyCommitDue = false
  #afterThaw: (() => void) | null = null
  #claimed: HeldClaim | null = null
  /** The claims of steps that are not released yet. */
  readonly #claims = new Map<NodeStep, HeldClaim>()
  readonly #timers = new Map<string, number>()
  #timerId = 0
  readonly #ports: HostPorts

  constructor(node: NodeId, cluster: ClusterId, site: SiteId, ports: HostPorts, place: string = node) {
    this.node = node
    this.place = place
    this.cluster = cluster
    this.site = site
    this.#ports = ports
    this.clock = new Clock(() => ports.schedule.now)
  }

  get committing(): boolean {
    return this.#committing
  }

  begin(open: (store: MemoryStore) => NodeState): void {
    this.life += 1
    this.alive = true
    this.frozen = false
    this.store = new MemoryStore(this.disk)
    const remembered = this.durableToken
    this.#committed()
    this.state = open(this.store)
    this.feed({ kind: 'start', nonceSeed: `seed-${this.place}-${this.life}` })
    this.#ports.began(this, remembered)
  }

  /** The process dies and loses what was not committed. */
  end(): void {
    this.alive = false
    this.life += 1
    this.#timers.clear()
    this.mempool.clear()
    this.waiting.clear()
    this.#scheduler.stop()
    this.#scheduler = this.#newScheduler()
    this.#due = false
    this.#committing = false
    this.#lazyCommitDue = false
    this.#afterThaw = null
    this.#claimed = null
    this.#claims.clear()
    this.store.close()
    this.droppedDecisions.clear()
    this.durableTip = this.disk.tip
    this.#uncommittedFrom = Number.POSITIVE_INFINITY
    this.#ports.diskChanged(this)
  }

  /** An operator copies the chain and state of another host to a dead host, which discards what it has executed wrongly. */
  copyState({ disk }: Host): void {
    const { tip } = disk
    Object.assign(this.disk, { tip, resync: { needed: false, why: '' } })
    for (const part of ['blocks', 'transactions', 'state', 'buckets'] as const) {
      const [own, theirs] = [this.disk[part] as Map<unknown, unknown>, disk[part] as Map<unknown, unknown>]
      own.clear()
      for (const [key, value] of theirs) own.set(key, value)
    }
    this.executed.clear()
    this.durableTip = tip
  }

  /** Replaces the disk by an empty one. */
  wipe(): void {
    this.putBack(new MemoryDisk())
    this.emptied = true
  }

  /** Replaces the disk by an older copy: a snapshot or a backup. Everything written since is lost. */
  putBack(disk: MemoryDisk): void {
    if (this.alive) throw new Error(`${this.node} runs on its disk`)
    this.#forgotUpTo = Math.max(this.#forgotUpTo, this.#lastIndex())
    const promised = this.disk.own?.token ?? NO_TOKEN
    if (compareTokens(promised, this.#forgotUnder) > 0) this.#forgotUnder = promised
    if (disk.own !== null) this.rollbacks.push({ lost: this.disk, put: disk })
    this.disk = disk.copy()
    this.policies = new Map()
    this.proofs = []
    this.lostDisks += 1
    // A newer copy does not make up for an older one, whose log others may have read meanwhile. Only entries from a master do.
    if (this.wiped) this.#forgotUpTo = Math.max(this.#forgotUpTo, this.#lastIndex() + 1)
    this.executed.clear()
    this.durableTip = disk.tip
    this.durableToken = disk.own?.token ?? null
    this.wiped = true
    this.emptied = false
  }

  /** Called when the disk has every held entry. It is whole when its log is also as long as that of the replaced disk, or ends under a later token. */
  recovered(): void {
    const { index, token } = this.disk.entries.at(-1) ?? this.disk.base
    if (index < this.#forgotUpTo && compareTokens(token, this.#forgotUnder) <= 0) return
    this.wiped = false
    this.#forgotUpTo = 0
  }

  #lastIndex(): number {
    return this.disk.entries.at(-1)?.index ?? this.disk.base.index
  }

  /** Damages the body of a log entry. Returns false when the log has no such entry. */
  damage(index: number): boolean {
    const { entries, base } = this.disk
    const at = index - base.index - 1
    const entry = entries[at]
    if (entry === undefined) return false
    this.disk.entries = entries.with(at, { ...entry, body: damaged(entry.body) })
    this.#tornIn = this.life
    this.lostDisks += 1
    return true
  }

  get remembers(): boolean {
    return !this.wiped && !this.disk.resync.needed && this.life > this.#tornIn
  }

  thaw(): void {
    this.frozen = false
    const paused = this.#afterThaw
    this.#afterThaw = null
    paused?.()
    this.#wake()
  }

  /** @param taken called after the batch with this input */
  feed(input: NodeInput, taken?: () => void): void {
    if (!this.alive) return
    this.#scheduler.enqueue(input, taken)
    this.#wake()
  }

  /** True when this entry would survive a crash now. */
  hasDurably(index: LogIndex, hash: Hash): boolean {
    return index < this.#uncommittedFrom && this.has(index, hash)
  }

  /** True when this entry is in the log, committed or not. Entries below the base were held, so they count as present. */
  has(index: LogIndex, hash: Hash): boolean {
    const { base, entries } = this.disk
    if (index < base.index) return true
    if (index === base.index) return base.hash === hash
    return entries[index - base.index - 1]?.hash === hash
  }

  #wake(): void {
    if (this.#due || this.#committing || this.frozen || this.#scheduler.queued === 0) return
    this.#due = true
    this.after(this.slowness.processorMs, () => {
      this.#due = false
      if (!this.frozen && !this.#committing) this.#batch()
    })
  }

  #newScheduler(): StepScheduler {
    return new StepScheduler({
      now: () => this.clock.now(),
      state: () => this.state,
      step: (input) => this.#step(input),
      release: (step) => this.#release(step),
      // The links of a world have no buffer.
      flush() {},
    })
  }

  #batch(): void {
    const scheduler = this.#scheduler
    const { life } = this
    const needsCommit = scheduler.runBatch()
    if (this.life !== life) return
    if (needsCommit) this.#commit(() => scheduler.committed())
    else {
      if (this.#isDirty) this.#commitLazily()
      this.#wake()
    }
    scheduler.notifyTaken()
  }

  #step(input: NodeInput): NodeStep | null {
    const { life } = this
    const step = this.#runMachine(input)
    if (step === null) return null
    for (const send of step.stream ?? []) this.#ports.perform(this, send)
    if (this.life !== life) return null
    this.#apply(step.write)
    const held = this.#heldClaim(step)
    if (held !== null) this.#claims.set(step, held)
    return step
  }

  #runMachine(input: NodeInput): NodeStep | null {
    const before = this.state
    try {
      const step = nodeStep(before, input, this.context())
      this.state = step.state
      this.#ports.stepped(this, before, input, step)
      return step
    } catch (error) {
      this.#ports.failed(this, error)
      return null
    }
  }

  context(): NodeContext {
    const application = this.ownApplication ?? this.#ports.application()
    const { isSliceOver } = this.#ports
    const { store } = this
    return {
      now: this.clock.now(),
      wallClock: this.clock.wall() as UnixMs,
      hash: sha256,
      log: store,
      chain: store,
      application,
      modules: modulesBeside(application),
      isSliceOver,
    }
  }

  #release(step: NodeStep): void {
    const { life } = this
    const held = this.#claims.get(step)
    if (held !== undefined) {
      this.#claims.delete(step)
      this.#ports.held(this, held)
    }
    for (const send of step.send) {
      this.#send(send)
      if (this.life !== life) return
    }
    for (const { name, after } of step.timers) this.#setTimer(name, after)
    for (const event of step.events) this.events.push({ at: this.#ports.schedule.now, event })
  }

  #send(send: NodeSend): void {
    if (send.kind !== 'self') this.#ports.perform(this, send)
    else if (send.input.kind === 'goOn')
      this.after(this.#ports.sliceMs + (this.slowness.sliceMs ?? 0), () => this.feed(send.input))
    else this.feed(send.input)
  }

  /** The position that this step newly considers held, with the hash of its entry. */
  #heldClaim({ state: { guard } }: NodeStep): HeldClaim | null {
    if (guard.role.kind !== 'leading') return null
    const { held, barrier } = guard.role
    const known = this.#claimed
    if (known !== null && known.index === held && sameToken(known.token, guard.token)) return null
    const { base, entries } = this.disk
    const hash = held === base.index ? base.hash : entries[held - base.index - 1]?.hash
    this.#claimed = hash === undefined ? null : { token: guard.token, index: held, hash, barrier }
    return this.#claimed
  }

  #apply(writes: readonly NodeWrite[]): void {
    for (const write of writes) {
      if (write.kind === 'compact') this.#drop(write.base.index)
      if (write.kind === 'entry') this.#uncommittedFrom = Math.min(this.#uncommittedFrom, write.entry.index)
      if (write.kind === 'truncate') this.#uncommittedFrom = Math.min(this.#uncommittedFrom, write.after + 1)
      if (write.kind === 'resetLog') this.#uncommittedFrom = 0
    }
    if (writes.length === 0) return
    this.store.apply(writes)
    this.#isDirty = true
    if (writes.some(({ kind }) => kind === 'truncate' || kind === 'resetLog' || kind === 'compact'))
      this.#ports.diskChanged(this)
  }

  /** A compaction takes effect with its commit. A crash before it would bring these entries back. */
  #drop(upTo: LogIndex): void {
    for (const entry of this.disk.entries) {
      if (entry.index > upTo || entry.index >= this.#uncommittedFrom) return
      if (entry.kind === 'decided') this.droppedDecisions.add(certificateIn(entry.body).height)
    }
  }

  #commit(release: () => void): void {
    const finish = () => {
      if (this.diskFault !== 'none') {
        this.#commitFails()
        return
      }
      this.#committed()
      this.#uncommittedFrom = Number.POSITIVE_INFINITY
      this.#committing = false
      if (this.frozen) {
        this.#afterThaw = release
        return
      }
      release()
      this.#wake()
    }
    const isSlowed = this.slowShare === 1 || this.#ports.draw() < this.slowShare
    const ms = this.#ports.commitMs() * this.diskSlowness + (isSlowed ? this.slowness.diskMs : 0)
    this.onCommit?.(ms)
    if (ms === 0) {
      finish()
      return
    }
    this.#committing = true
    this.commitsUntil = Math.max(this.commitsUntil, this.#ports.schedule.now + ms)
    this.after(ms, finish)
    if (this.state.election.role.kind === 'master') this.#repeatLastWords(this.clock.now(), ms)
  }

  #repeatLastWords(since: Instant, leftMs: number): void {
    const everyMs = this.clock.inTrueMs(this.state.election.config.heartbeatMs)
    if (leftMs <= everyMs) return
    this.after(everyMs, () => {
      const sends = this.frozen ? [] : this.#scheduler.repeatsDuringCommit(since)
      for (const send of sends) this.#ports.perform(this, send)
      if (this.clock.now() - since < LIMITS.backgroundSyncMs) this.#repeatLastWords(since, leftMs - everyMs)
    })
  }

  /** Storage cannot be trusted after a failed commit: the process stops, and its last writes are lost. */
  #commitFails(): void {
    const why = this.diskFault === 'full' ? 'no space left' : 'fsync failed'
    if (this.diskFault === 'syncFails') this.diskFault = 'none'
    this.#ports.stopped(this, why)
  }

  #commitLazily(): void {
    if (this.#lazyCommitDue) return
    this.#lazyCommitDue = true
    this.after(LAZY_COMMIT_MS, () => {
      this.#lazyCommitDue = false
      if (!this.#committing && this.diskFault === 'none') this.#committed()
    })
  }

  #committed(): void {
    this.store.commit()
    this.#isDirty = false
    this.droppedDecisions.clear()
    this.durableTip = this.disk.tip
    this.durableToken = this.disk.own?.token ?? null
  }

  #setTimer(name: string, after: number | null): void {
    if (after === null) {
      this.#timers.delete(name)
      return
    }
    this.#timerId += 1
    const id = this.#timerId
    this.#timers.set(name, id)
    this.after(this.clock.inTrueMs(after), () => {
      if (this.#timers.get(name) !== id) return
      this.#timers.delete(name)
      this.feed({ kind: 'timer', name: name as never })
    })
  }

  /** Does nothing if this process has ended by then. */
  after(ms: number, run: () => void): void {
    const { life } = this
    this.#ports.schedule.after(ms, () => {
      if (this.life === life) run()
    })
  }
}
