/** NW4, NW5: counts the errors of every master again from what was reported to the directory, independently of the audit's own state. */

import { type ClusterId, compareTokens, sameToken } from '@baton/shared/base/ids'
import { faultsTolerated, quorum } from '@baton/shared/base/quorum'
import type { AuditInput, MissedRun, Reporter } from '@baton/shared/core/mastership/audit/types'
import type { AuditPolicy, ErrorKind } from '@baton/shared/formats/genesis/audit-policy'
import { type Seats, seatsAt } from './voters.ts'

interface Told {
  readonly by: Reporter
  /** Block and result as one text; null when there is no result. */
  readonly outcome: string | null
  readonly missed: readonly MissedRun[]
}

type Input<Name extends AuditInput['kind']> = Extract<AuditInput, { readonly kind: Name }>

export class ErrorCount {
  /** As far as the directory knows the changes. */
  #series: readonly Seats[] = []
  readonly #policy: AuditPolicy
  readonly #masters = new Map<ClusterId, Reporter>()
  readonly #recovering = new Map<ClusterId, boolean>()
  readonly #errors = new Map<ClusterId, { readonly at: number; readonly kind: ErrorKind }[]>()
  readonly #told = new Map<number, Map<ClusterId, Told>>()
  /** Errors already counted: each act and each wrong result counts once. */
  readonly #counted = new Set<string>()
  readonly #accusers = new Map<string, Set<ClusterId>>()
  readonly #missed = new Map<ClusterId, { height: number; inARow: number }>()

  constructor(policy: AuditPolicy) {
    this.#policy = policy
  }

  get voters(): readonly ClusterId[] {
    return this.#series.at(-1)!.voters
  }

  follow(series: readonly Seats[]): void {
    this.#series = series
  }

  master(cluster: ClusterId): Reporter | undefined {
    return this.#masters.get(cluster)
  }

  /** The weighted sum of errors within the window, optionally leaving out one kind. */
  score(cluster: ClusterId, now: number, without: ErrorKind | null = null): number {
    const { windowMs, weights } = this.#policy
    const errors = this.#errors.get(cluster) ?? []
    return errors
      .filter(({ at, kind }) => now - at < windowMs && kind !== without)
      .reduce((sum, { kind }) => sum + weights[kind], 0)
  }

  take(input: AuditInput, now: number): void {
    if ('by' in input && !this.#isPresent(input.by.cluster)) return
    switch (input.kind) {
      case 'master':
        this.#begin(input)
        return
      case 'report':
        this.#report(input, now)
        return
      case 'evidence': {
        const { act, first, second } = input
        const { by } = compareTokens(first.by, second.by) > 0 ? first : second
        if (first.value !== second.value) this.#once(by, `${act.type} ${act.height}/${act.round}`, 'equivocation', now)
        return
      }
      case 'accusation': {
        const { by, against, height, round } = input
        if (by.cluster === against.cluster || !this.#isMaster(against)) return
        const what = `invalid ${height}/${round}`
        const key = `${keyOf(against)} ${what}`
        const accusers = (this.#accusers.get(key) ?? new Set()).add(by.cluster)
        this.#accusers.set(key, accusers)
        if (this.#hasCorrect([...accusers], height)) this.#once(against, what, 'invalid-proposal', now)
        return
      }
      default:
        return
    }
  }

  #begin({ by, recovering }: Input<'master'>): void {
    const known = this.#masters.get(by.cluster)
    const order = known === undefined ? 1 : compareTokens(by, known)
    if (order < 0) return
    this.#recovering.set(by.cluster, recovering)
    if (order === 0) return
    this.#masters.set(by.cluster, by)
    this.#errors.set(by.cluster, [])
    this.#missed.set(by.cluster, { height: this.#missed.get(by.cluster)?.height ?? 0, inARow: 0 })
  }

  #report({ by, results, missed }: Input<'report'>, now: number): void {
    const fresh: number[] = []
    for (const { height, block, result } of results) {
      const told = this.#told.get(height) ?? new Map<ClusterId, Told>()
      this.#told.set(height, told)
      const known = told.get(by.cluster)
      if (known !== undefined && compareTokens(by, known.by) <= 0) continue
      const outcome = block === null || result === null ? null : `${block} ${result}`
      told.set(by.cluster, { by, outcome, missed })
      if (known === undefined || known.outcome !== outcome) fresh.push(height)
    }
    for (const height of fresh) this.#compare(height, now)
    for (const height of fresh) this.#judgeMissed(height, now)
  }

  #compare(height: number, now: number): void {
    const told = [...(this.#told.get(height)?.values() ?? [])]
    const agreed = told.find(
      ({ outcome }) =>
        outcome !== null &&
        this.#areQuorum(
          told.filter((other) => other.outcome === outcome),
          height,
        ),
    )
    if (agreed === undefined) return
    for (const { by, outcome } of told) {
      if (outcome !== agreed.outcome) this.#once(by, `result ${height} ${outcome}`, 'result-mismatch', now)
    }
  }

  #judgeMissed(height: number, now: number): void {
    const told = [...(this.#told.get(height)?.values() ?? [])]
    if (!this.#areQuorum(told, height)) return
    for (const [cluster, missed] of this.#missed) {
      if (height <= missed.height) continue
      const master = this.#masters.get(cluster)!
      const holds = (run: MissedRun) =>
        run.cluster === cluster && sameToken(run, master) && run.from <= height && height <= run.to
      const witnesses = told.filter(({ by, missed }) => by.cluster !== cluster && missed.some(holds))
      const counts =
        this.#hasCorrect(
          witnesses.map(({ by }) => by.cluster),
          height,
        ) && !this.#recovering.get(cluster)
      missed.inARow = !counts ? 0 : height === missed.height + 1 ? missed.inARow + 1 : 1
      missed.height = height
      if (counts && missed.inARow % this.#policy.missedInARow === 0) this.#count(cluster, 'missed-votes', now)
    }
  }

  #once(by: Reporter, what: string, kind: ErrorKind, now: number): void {
    const key = `${keyOf(by)} ${what}`
    if (!this.#isMaster(by) || this.#counted.has(key)) return
    this.#counted.add(key)
    this.#count(by.cluster, kind, now)
  }

  #count(cluster: ClusterId, kind: ErrorKind, now: number): void {
    if (!this.voters.includes(cluster)) return
    this.#errors.set(cluster, [...(this.#errors.get(cluster) ?? []), { at: now, kind }])
  }

  #isPresent(cluster: ClusterId): boolean {
    return this.#series.at(-1)!.present.includes(cluster)
  }

  /** MB25: how many of these clusters vote at the height, and have not left since. */
  #counting(clusters: readonly ClusterId[], height: number): number {
    return seatsAt(this.#series, height).voters.filter((one) => clusters.includes(one) && this.#isPresent(one)).length
  }

  #areQuorum(told: readonly Told[], height: number): boolean {
    const clusters = told.map(({ by }) => by.cluster)
    return this.#counting(clusters, height) >= quorum(seatsAt(this.#series, height).voters.length)
  }

  #hasCorrect(clusters: readonly ClusterId[], height: number): boolean {
    const most = Math.max(seatsAt(this.#series, height).voters.length, this.voters.length)
    return this.#counting(clusters, height) > faultsTolerated(most)
  }

  #isMaster(by: Reporter): boolean {
    const master = this.#masters.get(by.cluster)
    return master !== undefined && sameToken(master, by) && master.node === by.node
  }
}

function keyOf({ cluster, generation, epoch, node }: Reporter): string {
  return `${cluster} ${generation}.${epoch} ${node}`
}
