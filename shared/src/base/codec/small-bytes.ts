/** Small byte arrays share their memory, because an `ArrayBuffer` costs more than filling them. One that is kept keeps its whole slab. */

const SLAB_BYTES = 8_192
let slab = new ArrayBuffer(SLAB_BYTES)
let used = 0

/** Like `new Uint8Array(size)`, but its `buffer` may be larger. */
export function newBytes(size: number): Uint8Array {
  if (size > SLAB_BYTES / 8) return new Uint8Array(size)
  if (used + size >= slab.byteLength) {
    slab = new ArrayBuffer(SLAB_BYTES)
    used = 0
  }
  used += size
  return new Uint8Array(slab, used - size, size)
}

export function copyBytes(bytes: Uint8Array): Uint8Array {
  const copy = newBytes(bytes.length)
  copy.set(bytes)
  return copy
}
