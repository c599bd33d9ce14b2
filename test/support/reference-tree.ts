/** The state tree by its definition (LE50, LE51), from all leaves at once, and keys that share a bucket. */
import type { Hash } from '@baton/shared/base/ids'
import type { HashFunction } from '@baton/shared/base/step'

export interface Shape {
  /** Of the fixed level. */
  readonly depth: number
  readonly splitAbove: number
  /** The buckets of the fixed level below this one may split. */
  readonly opened: number
}

/** @param leaves `key hash ‖ value hash` in hex */
export function referenceRoot(hash: HashFunction, leaves: readonly string[], shape: Shape, path = ''): Hash {
  const maySplit = path.length < shape.depth + 8 && Number.parseInt(path.slice(0, shape.depth), 16) < shape.opened
  if (path.length >= shape.depth && !(maySplit && leaves.length > shape.splitAbove)) {
    return hash(Buffer.from(`00${leaves.toSorted().join('')}`, 'hex'))
  }
  const parts = Map.groupBy(leaves, (leaf) => leaf[path.length])
  // Saves the 65,536 buckets of a tree that is nearly empty. All children of a node without leaves are the same.
  if (leaves.length === 0) return hash(Buffer.from(`01${referenceRoot(hash, [], shape, `${path}0`).repeat(16)}`, 'hex'))
  const children = [...'0123456789abcdef'].map((digit) =>
    referenceRoot(hash, parts.get(digit) ?? [], shape, path + digit),
  )
  return hash(Buffer.from(`01${children.join('')}`, 'hex'))
}

/** The leaves in these rows of a store. */
export function leavesIn(rows: Iterable<{ readonly leaves: Uint8Array }>): readonly string[] {
  const buckets = [...rows].filter(({ leaves }) => leaves.length % 64 === 0)
  return buckets.flatMap(
    ({ leaves }) =>
      Buffer.from(leaves)
        .toString('hex')
        .match(/.{128}/g) ?? [],
  )
}

/** 46 records whose entries are all in bucket 0, which is among the first to split. */
export const CROWD: readonly string[] = [
  13384, 106730, 127608, 167432, 209343, 257635, 300517, 315897, 455865, 461016, 565002, 611381, 754384, 761461, 824326,
  869656, 907709, 994784, 1078842, 1116450, 1133175, 1214802, 1280394, 1291638, 1426732, 1489140, 1496477, 1605583,
  1957323, 1992897, 2008682, 2020903, 2121674, 2153182, 2340732, 2400602, 2510235, 2617198, 2668098, 2742986, 2743887,
  2749711, 2822631, 2957431, 3018946, 3025438,
].map((number) => `crowd/${number}`)
