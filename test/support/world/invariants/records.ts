/**
 * WL1, WL2, WL4: the write-ahead log of each cluster is one history. A read returns the log that the previous reader got, changed by the first of that
 * program's writes, and these include every write that is ever answered. Only an operator's consent, or stale disks alone, may break the history.
 */

import { type ClusterId, compareTokens, formatToken } from '@baton/shared/base/ids'
import type { RegistryInput, RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { NodeSend } from '@baton/shared/core/node/io'
import type { Host } from '../host.ts'
import { electableWith, isVoid, type Scene } from './scene.ts'

export type RecordsHeld = Extract<NodeSend, { kind: 'recordsHeld' }>

/** Every record of a world is a number of its own. */
export interface Write {
  readonly records: readonly number[]
  readonly isCheckpoint: boolean
}

/** What one program has read and written. */
export interface Session {
  readonly held: RecordsHeld
  readonly readAt: number
  readonly log: readonly number[]
  /** In the order in which they were sent. */
  readonly writes: Write[]
  /** How many of the first writes are answered. */
  answered: number
  /** How many of them the next read has returned. */
  kept: number
  /** The history to which it belongs. A loss begins a new one. */
  readonly era: Era
}

interface Era {
  /** In the order of their entries. */
  readonly sessions: Session[]
  /** The next new mastership may lack records. */
  mayEnd: boolean
}

export class Records {
  /** How often each rare case has occurred. */
  readonly reached: Record<string, number> = {}
  readonly #scene: Scene
  readonly #eras = new Map<ClusterId, Era>()
  /** By disk and token: an empty registry gives out the first tokens again. */
  readonly #masterships = new Map<string, Era>()
  readonly #lying: ReadonlySet<ClusterId>

  constructor(scene: Scene, lying: ReadonlySet<ClusterId>) {
    this.#scene = scene
    this.#lying = lying
  }

  registryStepped(cluster: ClusterId, input: RegistryInput, { rejected }: RegistryStep): void {
    if (input.kind !== 'operator' || rejected !== undefined) return
    if (input.action.act === 'end-recovery' || input.action.act === 'allow-data-loss') this.mayLose(cluster)
  }

  mayLose(cluster: ClusterId): void {
    this.#eraOf(cluster).mayEnd = true
  }

  /** A program that asked at `askedAt` gets this log. */
  read(host: Host, held: RecordsHeld, askedAt: number, log: readonly number[]): Session {
    this.#checkDisks(host, held)
    const mastership = `${host.place} ${host.lostDisks} ${formatToken(held.token)}`
    const present = this.#eraOf(host.cluster)
    const isAfterLoss = present.mayEnd && !this.#masterships.has(mastership)
    if (isAfterLoss) this.#eras.delete(host.cluster)
    const era = this.#masterships.get(mastership) ?? this.#eraOf(host.cluster)
    this.#masterships.set(mastership, era)
    const session = { held, readAt: this.#scene.now(), log, writes: [], answered: 0, kept: Infinity, era }
    const at = era.sessions.findLastIndex((one) => isBefore(one.held, held)) + 1
    const [previous, next] = [isAfterLoss ? present.sessions.at(-1) : era.sessions[at - 1], era.sessions[at]]
    era.sessions.splice(at, 0, session)
    if (this.#lying.has(host.cluster)) return session
    const what = `${host.node} returns ${described(log)} under ${formatToken(held.token)}`
    // The answer of a paused master may arrive after that of its successor.
    if (next !== undefined) {
      session.kept = 0
      if (next.readAt >= askedAt && isSame(next.log, log)) return session
      const later = `a read under ${formatToken(next.held.token)} has returned ${described(next.log)}`
      this.#scene.breach('WL2 a fenced program gets no answer', `${what}, after ${later}`)
      return session
    }
    const kept = previous === undefined ? (log.length === 0 ? 0 : -1) : writesIn(previous, log)
    const isComplete = kept >= (previous?.answered ?? 0)
    if (isAfterLoss && !isComplete) this.#count('records lost with consent or on stale disks')
    if (isAfterLoss) return session
    if (previous !== undefined) previous.kept = isComplete ? kept : Infinity
    if (previous !== undefined && kept < previous.writes.length) this.#count('a read excludes a write')
    if (isComplete) return session
    const excluded = era.sessions.find((one) => one !== session && writesIn(one, log) > one.kept)
    const owed = `the last answer was for ${described(previous === undefined ? [] : logAfter(previous))}`
    if (excluded === undefined) this.#scene.breach('WL1 a read returns every answered record', `${what}, but ${owed}`)
    else this.#scene.breach('WL1 a write that a read has excluded stays out', `${what}, but ${owed}`)
    return session
  }

  /** The first `count` writes of this session are answered. */
  answered(host: Host, held: RecordsHeld, session: Session, count: number): void {
    this.#checkDisks(host, held)
    session.answered = Math.max(session.answered, count)
    if (count <= session.kept || this.#lying.has(host.cluster)) return
    const what = `${host.node} answers write ${count} of a program, and the next read has returned only ${session.kept}`
    this.#scene.breach('WL2 a fenced program gets no answer', what)
  }

  #checkDisks(host: Host, { token, upTo }: RecordsHeld): void {
    const { entries, base } = host.disk
    const entry = entries[upTo - base.index - 1]
    if (entry === undefined || this.#lying.has(host.cluster) || isVoid(this.#scene, host.cluster, token)) return
    const lacking = electableWith(this.#scene, host).find((other) => !other.hasDurably(upTo, entry.hash))
    if (lacking === undefined) return
    const what = `${host.node} answers for entry ${upTo}, which is not on the disk of ${lacking.node}`
    this.#scene.breach('WL1 answers only what is held', what)
  }

  #eraOf(cluster: ClusterId): Era {
    const era = this.#eras.get(cluster) ?? { sessions: [], mayEnd: false }
    this.#eras.set(cluster, era)
    return era
  }

  #count(name: string): void {
    this.reached[name] = (this.reached[name] ?? 0) + 1
  }
}

function isBefore(a: RecordsHeld, b: RecordsHeld): boolean {
  return (compareTokens(a.token, b.token) || a.upTo - b.upTo) < 0
}

/** After how many of its writes the session had this log; -1 if never. */
function writesIn(session: Session, log: readonly number[]): number {
  const count = session.writes.findIndex(({ records }) => records.at(-1) === log.at(-1)) + 1
  return isSame(logAfter(session, count), log) ? count : -1
}

function logAfter({ log, writes, answered }: Session, count = answered): readonly number[] {
  const done = writes.slice(0, count)
  const from = done.findLastIndex(({ isCheckpoint }) => isCheckpoint)
  return [...(from === -1 ? log : []), ...done.slice(Math.max(0, from)).flatMap(({ records }) => records)]
}

function isSame(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((record, at) => record === b[at])
}

function described(log: readonly number[]): string {
  return `${log.length} records [${log.length > 6 ? [log[0], '...', ...log.slice(-4)] : log}]`
}
