/** LE53: no timer stops a built-in function. These ones can fill the memory in a single call, so a bounded call asks before it makes them. */

export const ALLOCATION_BYTES_MAX = 64 * 1024 * 1024
const ITEM_BYTES = 8

type Sized = { readonly length?: unknown; readonly byteLength?: unknown } | null | undefined
/** Converts no object, whose `valueOf` would then run once more than without the bound. */
const numberOf = (value: unknown) => (typeof value === 'number' || typeof value === 'string' ? Number(value) : 0)

const SIZES: readonly (readonly [
  owner: object,
  methods: readonly string[],
  bytes: (self: Sized, first: Sized) => number,
])[] = [
  [Array.prototype, ['fill', 'keys'], (self) => ITEM_BYTES * numberOf(self?.length)],
  [Array, ['from'], (_, first) => ITEM_BYTES * numberOf(first?.length)],
  [Object.getPrototypeOf(Uint8Array.prototype), ['fill'], (self) => numberOf(self?.byteLength)],
  [Buffer, ['alloc', 'allocUnsafe'], (_, first) => numberOf(first)],
  [String.prototype, ['repeat'], (self, first) => numberOf(self?.length) * numberOf(first)],
  [String.prototype, ['padStart', 'padEnd'], (_, first) => numberOf(first)],
]

let isInstalled = false

/** @param tooLarge throws if the allocation must not be made */
export function watchAllocations(tooLarge: (method: string) => void): void {
  if (isInstalled) return
  isInstalled = true
  for (const [owner, methods, bytes] of SIZES) {
    for (const method of methods) {
      const original = Reflect.get(owner, method)
      Reflect.set(owner, method, function (this: Sized, ...given: Sized[]) {
        if (bytes(this, given[0]) > ALLOCATION_BYTES_MAX) tooLarge(method)
        return Reflect.apply(original, this, given)
      })
    }
  }
}
