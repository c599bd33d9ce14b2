/**
 * Lets the search branch from an object that cannot be copied. A snapshot is the inputs that lead to a state, and each new step plays them again.
 * Equal states are one snapshot, so a step is computed once. `load.ts` makes private fields visible for that comparison.
 */

export interface Running<Input, Output, View> {
  take(input: Input): Output
  /** What the search reads of the state. */
  view(): View
  /** Everything else that later steps depend on. */
  readonly memory: unknown
}

export interface Snapshot<Input, Output, View> {
  readonly id: number
  readonly view: View
  after(input: Json<Input>): readonly [Snapshot<Input, Output, View>, Output]
}

/** Texts are quick to compare. */
export type Json<Value> = string & { readonly of?: Value }

export const toJson = <Value>(value: Value): Json<Value> => JSON.stringify(value)
export const fromJson = <Value>(text: Json<Value>): Value => JSON.parse(text)

/** Returns the first snapshot for each argument of `start`. */
export function snapshots<Start, Input, Output, View>(start: (from: Start) => Running<Input, Output, View>) {
  type One = Snapshot<Input, Output, View>
  const known = new Map<string, One>()
  const play = (from: Json<Start>, inputs: readonly Json<Input>[]) => {
    const running = start(fromJson(from))
    const output = inputs.map((input) => running.take(fromJson(input))).at(-1)!
    const view = running.view()
    const key = JSON.stringify([view, running.memory], (_, part) =>
      part instanceof Map || part instanceof Set ? [...part] : part,
    )
    const after = () => remembered((input: Json<Input>) => play(from, [...inputs, input]))
    const snapshot: One = known.get(key) ?? { id: known.size, view, after: after() }
    known.set(key, snapshot)
    return [snapshot, output] as const
  }
  return remembered((from: Json<Start>) => play(from, [])[0])
}

export function remembered<Result>(compute: (text: string) => Result): (text: string) => Result {
  const results = new Map<string, Result>()
  return (text) => {
    if (!results.has(text)) results.set(text, compute(text))
    return results.get(text)!
  }
}

/** Returns a short number for each text. */
export function numbering(): (text: string) => number {
  let count = 0
  return remembered(() => count++)
}
