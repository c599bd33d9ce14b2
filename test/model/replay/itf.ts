/** Reads Quint traces in the Informal Trace Format as plain data: integers as numbers, sets as sorted arrays, maps as records. */
export interface Trace {
  readonly states: readonly { readonly s: SpecState; readonly last: SpecStep }[]
}

export interface SpecEntry {
  readonly kind: string
  readonly epoch: number
  readonly life: number
  readonly height: number
  readonly value: number
  readonly from: string
}

export interface SpecView {
  readonly epoch: number
  readonly version: number
  readonly master: string
  readonly life: number
  readonly syncSet: readonly string[]
  readonly recovering: boolean
  readonly lastClean: { readonly epoch: number; readonly syncSet: readonly string[] }
}

export interface SpecRequest {
  readonly kind: string
  readonly epoch: number
  readonly version: number
  readonly node: string
  readonly life: number
  readonly syncSet: readonly string[]
  readonly recover: boolean
}

export interface SpecHost {
  readonly promised: number
  readonly holder: string
  readonly crossed: number
  readonly log: readonly SpecEntry[]
  readonly synced: number
  readonly required: {
    readonly epoch: number
    readonly version: number
    readonly syncSet: readonly string[]
    readonly pending: readonly string[]
  }
  readonly role: string
  readonly life: number
  readonly known: number
  readonly held: number
  readonly acked: Readonly<Record<string, number>>
  readonly asked: readonly string[]
  readonly suspects: readonly string[]
  readonly had: Readonly<Record<string, number>>
  readonly current: boolean
  readonly everyNode: boolean
}

/** The part of `State` in `state.qnt` that is compared or needed. A trace contains the other fields too. */
export interface SpecState {
  readonly views: readonly SpecView[]
  readonly hosts: Readonly<Record<string, SpecHost>>
  readonly requests: readonly SpecRequest[]
  readonly online: readonly string[]
}

export interface SpecStep {
  readonly name: string
  readonly node: string
  readonly peer: string
  readonly number: number
  readonly request: SpecRequest
}

export function readTrace(text: string): Trace {
  return { states: plainStates(text) as Trace['states'] }
}

/** The variables of the spec in each state of a trace. */
export function plainStates(text: string): readonly unknown[] {
  const { states } = JSON.parse(text) as { states: readonly unknown[] }
  return states.map(plain)
}

function plain(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(plain)
  const tagged = value as Record<string, unknown>
  if ('#bigint' in tagged) return Number(tagged['#bigint'])
  if ('#set' in tagged) return sorted((tagged['#set'] as unknown[]).map(plain))
  if ('#tup' in tagged) return (tagged['#tup'] as unknown[]).map(plain)
  if ('#map' in tagged) return Object.fromEntries((tagged['#map'] as unknown[][]).map((pair) => pair.map(plain)))
  return Object.fromEntries(Object.entries(tagged).map(([key, one]) => [key, plain(one)]))
}

/** Sets have no order. Sorting makes equal sets equal arrays. */
export function sorted<T>(values: readonly T[]): T[] {
  return [...values].sort((a, b) => (key(a) < key(b) ? -1 : 1))
}

/** A text that does not depend on the order of fields. */
export function key(value: unknown): string {
  return JSON.stringify(value, (_, one: unknown) =>
    typeof one === 'object' && one !== null && !Array.isArray(one)
      ? Object.fromEntries(Object.entries(one).sort(([a], [b]) => (a < b ? -1 : 1)))
      : one,
  )
}
