/**
 * LE55: only the next block certifies a result. So while a module runs, a node keeps what its last block has overwritten. If the masters then differ,
 * it can serve the certified state before that block, and name the transaction at which they part.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import type { BlockTrace } from '@baton/shared/core/chain/execution/execute-block'
import { beginOf } from '@baton/shared/core/chain/execution/rules-votes'
import { FIRST_LOWER_ROW } from '@baton/shared/core/chain/state/branch'
import { compareKeys } from '@baton/shared/core/chain/state/key-order'
import { changingState, openedAt } from '@baton/shared/core/chain/state/state-tree'
import type { Node } from '../../node.ts'

/** Written when the chain stalls, so that it outlasts a restart. Whoever takes the state checks it against the certificate. */
const FILE = 'last-block.undo'

type Change<Key> = readonly [Key, Uint8Array | null]
/** For each kind of page, in its order. Null removes the row. */
export type Undo = Readonly<Record<'entries' | 'leaves' | 'hashes', readonly Change<string | number>[]>>

interface Kept {
  readonly result: Hash
  readonly before: BlockTrace['before']
  /** For each transaction, its id and a digest of its receipt and writes. */
  readonly outcomes: readonly string[]
}

export class LastBlock {
  readonly #node: Node
  #trace: BlockTrace | undefined
  #kept: Kept | null | undefined

  constructor(node: Node) {
    this.#node = node
    node.on('output', (output) => {
      if (output.kind !== 'executed') return
      this.#trace = output.trace
      this.#kept = undefined
    })
    node.on('alert', () => void this.#ofStall())
    node.status('outcomes', () => this.#ofStall()?.outcomes)
  }

  /** What turns the state of `height` into that of the block before. Null unless the chain has stalled there. */
  undo(height: Height): Undo | null {
    const { tree, tip, votes } = this.#node.state().chain
    const before = tip.height === height ? this.#ofStall()?.before : undefined
    if (before === undefined) return null
    const { after } = openedAt(tree, beginOf(votes, 4), (height - 1) as Height)
    const copy = { ...tree, nodes: tree.nodes.slice() }
    const written = finish(changingState(sha256, copy, before, this.#node.store, { before: after, after }))
    const rows = [...new Map(written.map((row) => [row.bucket, row])).values()].sort((a, b) => a.bucket - b.bucket)
    const column = (name: 'leaves' | 'hash') =>
      rows.map((row): Change<number> => [row.bucket, row.leaves.length === 0 ? null : row[name]])
    return {
      entries: before.toSorted(([a], [b]) => compareKeys(a, b)),
      leaves: column('leaves'),
      hashes: column('hash').filter(([bucket]) => bucket < FIRST_LOWER_ROW),
    }
  }

  #ofStall(): Kept | null {
    if (!this.#node.readStatus('chain')?.stands) return null
    if (this.#kept !== undefined) return this.#kept
    const { result } = this.#node.state().chain.tip
    const file = join(this.#node.config.dataFolder, FILE)
    const trace = this.#trace
    this.#kept = trace === undefined ? null : { result, before: trace.before, outcomes: trace.runs.map(outcomeOf) }
    try {
      if (this.#kept !== null) writeFileSync(file, serialize(this.#kept), { mode: 0o600 })
      else this.#kept = [deserialize(readFileSync(file)) as Kept].find((kept) => kept.result === result) ?? null
    } catch {
      // Without the file, another node serves that state.
    }
    return this.#kept
  }
}

function outcomeOf({ receipt, encoded, writes = [] }: BlockTrace['runs'][number]): string {
  return `${receipt.id} ${sha256(encodeCanonical([encoded, writes.map(({ key, value }) => [key, value])])).slice(0, 16)}`
}

/** The page after `after`, as it was before the last block. @param read the same page as it is now; null if it cannot be read */
export async function undonePage<Key extends string | number>(
  changes: readonly Change<Key>[],
  after: Key,
  read: (after: Key) => Promise<readonly Change<Key>[] | null>,
): Promise<readonly Change<Key>[] | null> {
  const rows = await read(after)
  if (rows === null) return null
  const order = (a: Key, b: Key) => (typeof a === 'string' ? compareKeys(a, b as string) : Number(a) - Number(b))
  const last = rows.at(-1)?.[0]
  const within = changes.filter(([key]) => order(key, after) > 0 && (last === undefined || order(key, last) <= 0))
  const page = [...new Map([...rows, ...within])].filter(([, value]) => value !== null).sort(([a], [b]) => order(a, b))
  // An empty page would end the transfer.
  return page.length > 0 || last === undefined ? page : undonePage(changes, last, read)
}
