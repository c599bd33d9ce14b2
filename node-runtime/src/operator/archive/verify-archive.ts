/** AR3: checks every file of an archive, and that together they are one chain. */

import { basename } from 'node:path'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { Heights } from '@baton/shared/core/chain/retention/copies'
import { gapsIn, type ListedFile } from '../../daemon/chain/archive/archive-folder.ts'
import { damagedFile, isDamagedFile } from '../../daemon/chain/archive/format.ts'
import { givenUpUnder } from '../../daemon/chain/archive/given-up.ts'
import { type OpenArchive, reading } from './open-archive.ts'

export interface VerifiedArchive {
  /** Those that are whole. */
  readonly files: number
  /** The first and the last block of these, with their dates. Null without one. */
  readonly first: { readonly height: Height; readonly time: number } | null
  readonly last: { readonly height: Height; readonly time: number; readonly result: Hash } | null
  /** Each counts once, also where files overlap. */
  readonly blocks: number
  readonly transactions: number
  /** The heights from 1 on that no whole file has. */
  readonly gaps: readonly Heights[]
  readonly damaged: readonly { readonly file: string; readonly why: string }[]
  /** AR6: files that are whole, and do not count. */
  readonly givenUp: readonly string[]
  readonly foreign: readonly string[]
}

/** @throws BatonError CONFIG_UNREADABLE; BAD_REQUEST for a later format */
export async function verifyArchive(
  { folder, trust, genesis }: OpenArchive,
  progress: (done: number, all: number) => void,
): Promise<VerifiedArchive> {
  const [whole, damaged]: [ListedFile[], VerifiedArchive['damaged'][number][]] = [[], []]
  const givenUp: string[] = []
  /** The hashes of the blocks at which a file ends, or after which one begins. Where two files meet, both must name the same. */
  const seams = new Map<number, { readonly hash: Hash; readonly path: string } | null>(
    folder.files.flatMap(({ from, to }) => [[from - 1, null] as const, [to, null] as const]),
  ).set(0, { hash: trust.members.genesis, path: 'genesis' })
  let sum: Pick<VerifiedArchive, 'first' | 'last' | 'blocks' | 'transactions'> = {
    first: null,
    last: null,
    blocks: 0,
    transactions: 0,
  }
  for (const listed of folder.files) {
    const { path } = listed
    const [next, named] = [{ ...sum }, new Map<number, Hash>()]
    try {
      await reading(path, async () => {
        await using file = await folder.open(listed)
        await file.check(trust, (page) => {
          for (const { block, result } of page) {
            const { height, time, previous } = block.header
            if (height === listed.from) named.set(height - 1, previous)
            if (seams.has(height)) named.set(height, block.hash)
            if (height <= (next.last?.height ?? 0)) continue
            next.first ??= { height, time }
            next.last = { height, time, result }
            next.blocks++
            next.transactions += block.transactions.length
          }
          progress(next.last!.height, folder.last)
        })
      })
      for (const [height, hash] of named) {
        const known = seams.get(height)
        if (known && known.hash !== hash)
          throw damagedFile(path, `it names another block ${height} than ${basename(known.path)}`)
      }
      for (const [height, hash] of named) seams.set(height, { hash, path })
      whole.push(listed)
      sum = next
    } catch (error) {
      if (!isDamagedFile(error)) throw error
      if ((await reading(path, () => givenUpUnder(folder, listed, genesis, trust))) !== null)
        givenUp.push(basename(path))
      else damaged.push({ file: basename(path), why: error.message })
    }
  }
  const keptOf = (from: number, to: number) =>
    trust.continuations?.find(({ height }) => from <= height && height <= to)?.height ?? 0
  // Blocks before the continuation must be in a file that counts.
  const end = folder.files.reduce(
    (most, { path, from, to }) => Math.max(most, !givenUp.includes(basename(path)) ? to : keptOf(from, to)),
    0,
  )
  const gaps = gapsIn([...whole, { from: (end + 1) as Height, to: (end + 1) as Height }])
  return { files: whole.length, ...sum, gaps, damaged, givenUp, foreign: folder.foreign }
}
