/** RT10: the one rule on copies. Whatever deletes, overwrites or gives up blocks lists the copies, and asks here which heights are at stake. */

/** Both ends are included. `to` is infinite if the end is unknown. */
export interface Span {
  readonly from: number
  readonly to: number
}

export const COPY_KINDS = ['database', 'log', 'archive', 'backup', 'aside'] as const

/** A place with blocks of the chain in question. Whoever lists it has compared genesis and blocks; a name proves nothing. */
export interface Copy {
  readonly kind: (typeof COPY_KINDS)[number]
  /** Of a folder. */
  readonly path?: string | undefined
  /** Null: the place does not answer. It then covers no block, and may have any. */
  readonly heights: Span | null
  /** Why its blocks cannot be used now. */
  readonly why?: string | undefined
}

/** The heights that would have no copy if `going` went. */
export function atStake(going: Span, staying: readonly (Span | null)[]): readonly Span[] {
  const lost: Span[] = []
  let next = going.from
  for (const { from, to } of staying.filter((one) => one !== null).sort((a, b) => a.from - b.from)) {
    if (from > going.to || to < from) continue
    if (from > next) lost.push({ from: next, to: from - 1 })
    next = Math.max(next, to + 1)
  }
  return next <= going.to && Number.isFinite(next) ? [...lost, { from: next, to: going.to }] : lost
}

/** The first height from `from` on that none of these has. */
export function firstLacked(from: number, spans: readonly (Span | null)[]): number {
  return atStake({ from, to: Number.POSITIVE_INFINITY }, spans)[0]?.from ?? Number.POSITIVE_INFINITY
}

/** The block up to which these copies can bring a chain that ends with `tip`. A database also gives its state, so no gap before it matters. */
export function reachable(tip: number, copies: readonly Copy[]): number {
  const usable = copies.map(({ kind, heights, why }) =>
    heights === null || why !== undefined ? null : { ...heights, ...(kind === 'database' && { from: 1 }) },
  )
  return firstLacked(tip + 1, usable) - 1
}

/** What is given up if the chain continues from `tip`, and where it lies. Null: nothing. */
export function givenUpAfter<Listed extends Copy>(tip: number, copies: readonly Listed[]) {
  const endOf = ({ heights }: Copy) => heights?.to ?? Number.POSITIVE_INFINITY
  const places = copies.filter((copy) => endOf(copy) > tip)
  return places.length === 0 ? null : { heights: { from: tip + 1, to: Math.max(...places.map(endOf)) }, places }
}

/** Only a consent that names all these heights gives them up. */
export function isConsented(stake: readonly Span[], consent: Span | undefined): boolean {
  return stake.every((span) => atStake(span, [consent ?? null]).length === 0)
}

export function describeSpans(spans: readonly Span[]): string {
  return spans.map(({ from, to }) => (Number.isFinite(to) ? `${from} to ${to}` : `from ${from} on`)).join(', ')
}

export function describeCopy({ kind, path, heights, why }: Copy): string {
  const place = `the ${kind === 'aside' ? 'earlier database' : kind}${path === undefined ? '' : ` in ${path}`}`
  if (heights === null) return `${place} may have later blocks: ${why}`
  return `${place} reaches block ${heights.to}${why === undefined ? '' : `, but ${why}`}`
}
