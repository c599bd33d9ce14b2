/// <reference types="node" />
/**
 * SHA-256 as the synchronous `HashFunction` of the core. This is the only file of `shared` that imports `node:*`. Workers
 * have the same module under `nodejs_compat`.
 */
import { createHash, hash } from 'node:crypto'
import type { Hash } from '../ids.ts'
import type { HashFunction } from '../step.ts'

/**
 * Small inputs are copied here and hashed in one call, which takes half the time of a hash object. Most hashes, such as
 * those of trees, are small.
 */
const scratch = new Uint8Array(4_096)
/** Views of its start, by their length. */
const views = new Array<Uint8Array | undefined>(scratch.length + 1)

export const sha256: HashFunction = Object.assign((...parts: readonly Uint8Array[]) => digest(parts, 'hex') as Hash, {
  into(target: Uint8Array, at: number, prefix: Uint8Array, content: Uint8Array): void {
    // One character for each byte. A `Buffer` would cost more than the hash.
    const bytes = digest([prefix, content], 'binary')
    for (let i = 0; i < bytes.length; i++) target[at + i] = bytes.charCodeAt(i)
  },
})

function digest(parts: readonly Uint8Array[], encoding: 'hex' | 'binary'): string {
  let length = 0
  for (const part of parts) length += part.length
  if (length > scratch.length) return digestLong(parts, encoding)
  let at = 0
  for (const part of parts) {
    scratch.set(part, at)
    at += part.length
  }
  views[length] ??= scratch.subarray(0, length)
  return hash('sha256', views[length]!, encoding)
}

function digestLong(parts: readonly Uint8Array[], encoding: 'hex' | 'binary'): string {
  const object = createHash('sha256')
  for (const part of parts) object.update(part)
  return object.digest(encoding)
}
