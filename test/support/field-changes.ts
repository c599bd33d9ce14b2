/** What a forger does to one field of a file: changes it, drops it, or swaps it with the next. */
import * as fc from 'fast-check'
import { LONG } from '../checks/long.ts'
import { seedOr } from '../checks/seed.ts'

export interface FieldChange {
  /** Such as `drop steps.3.at`. */
  readonly name: string
  /** Returns a changed copy. */
  // biome-ignore lint/suspicious/noExplicitAny: a forger writes what the types forbid
  apply(): any
}

type Fields = Record<string, unknown>

/** Of a long list, only both ends and the middle: its items have the same fields. */
export function fieldChanges(whole: object): FieldChange[] {
  const changes: FieldChange[] = []
  function visit(parent: Fields, path: readonly string[]): void {
    const keys = Object.keys(parent)
    const add = (name: string, key: string, change: (copy: Fields) => unknown) =>
      changes.push({
        name: `${name} ${[...path, key].join('.')}`,
        apply() {
          const copy = structuredClone(whole) as Fields
          change(path.reduce((inner, step) => inner[step] as Fields, copy))
          return copy
        },
      })
    for (const [at, key] of keys.entries()) {
      if (Array.isArray(parent) && ![0, keys.length >> 1, keys.length - 1].includes(at)) continue
      const [value, next] = [parent[key], keys[at + 1]]
      add('drop', key, (copy) => (Array.isArray(copy) ? copy.splice(at, 1) : delete copy[key]))
      if (next !== undefined) add('swap', key, (copy) => Object.assign(copy, { [key]: copy[next], [next]: copy[key] }))
      for (const [number, other] of othersOf(value).entries()) {
        add(`change ${number}`, key, (copy) => Object.assign(copy, { [key]: other }))
      }
      if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array))
        visit(value as Fields, [...path, key])
    }
  }
  visit(whole as Fields, [])
  return changes
}

function othersOf(value: unknown): readonly unknown[] {
  if (typeof value === 'number') return [value + 1, value * 2 + 1e9]
  if (typeof value === 'boolean') return [!value]
  if (value instanceof Uint8Array) return [value.map((byte, at) => (at === value.length >> 1 ? byte ^ 1 : byte))]
  if (typeof value !== 'string') return value === null ? [0] : [null]
  const middle = value.length >> 1
  return [null, `${value.slice(0, middle)}${value[middle] === '1' ? '2' : '1'}${value.slice(middle + 1)}`]
}

/** All of them in a long run, and otherwise so many. */
export async function someOf(changes: readonly FieldChange[], count: number): Promise<readonly FieldChange[]> {
  if (LONG || changes.length <= count) return changes
  const some = fc.shuffledSubarray([...changes], { minLength: count, maxLength: count })
  return (await fc.sample(some, { seed: seedOr(51), numRuns: 1 }))[0]!
}
