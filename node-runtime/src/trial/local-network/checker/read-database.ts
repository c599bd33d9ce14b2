/** Reads the chain from the database of a node. The database is opened read-only, so the node may be running. */

import type { DatabaseSync } from 'node:sqlite'
import { decodeFields } from '@baton/shared/base/codec/decode-fields'
import { toHex } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Credential } from '@baton/shared/base/ids'
import { decodeBlock } from '@baton/shared/core/chain/codec/block'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import type { Change } from '@baton/shared/formats/members/change'
import { executedChangeSchema, readChange } from '@baton/shared/formats/members/change-codec'
import type { RedoWrite } from '../../../daemon/store/rows.ts'
import { readCommitted } from '../read-committed.ts'
import type { ChainCopy, CopiedBlock, Position } from './evidence.ts'

export interface DatabaseCopy extends ChainCopy {
  /** The credentials in the blocks, which show the holder of each token. */
  readonly credentials: readonly Credential[]
  /** What the executed changes of the members have done, in any order. */
  readonly changes: readonly Change['what'][]
  /** Height → clusters and epochs of the precommits in the stored certificate. */
  readonly commits: ReadonlyMap<number, readonly { readonly cluster: string; readonly epoch: number }[]>
}

/** @throws Error when the file is missing, is not the database of a node, or contains an invalid block */
export function readDatabase(node: string, dataFolder: string): DatabaseCopy {
  return readCommitted(dataFolder, (tables, later) => {
    return {
      node,
      source: 'database',
      settled: true,
      ...readBlocks(tables, later),
      index: readIndex(tables, later),
      changes: readChanges(tables, later),
    }
  })
}

function readBlocks(
  tables: DatabaseSync,
  later: readonly RedoWrite[],
): Pick<DatabaseCopy, 'blocks' | 'credentials' | 'commits'> {
  const blocks = new Map<number, CopiedBlock>()
  const commits = new Map<number, readonly { cluster: string; epoch: number }[]>()
  const credentials: Credential[] = []
  for (const row of blockRows(tables, later)) {
    const height = Number(row.height)
    const block = decodeBlock(sha256, row.bytes as Uint8Array)
    if (!block.ok) throw new Error(`block ${height}: ${block.why}`)
    const certificate = decodeCertificate(row.certificate as Uint8Array)
    if (!certificate.ok) throw new Error(`certificate of block ${height}: ${certificate.why}`)
    if (block.value.hash !== row.hash) throw new Error(`block ${height} is stored under another hash`)
    blocks.set(height, {
      hash: block.value.hash,
      previous: block.value.header.previous,
      result: String(row.result),
      transactions: block.value.transactions.map((bytes) => transactionId(sha256, bytes)),
    })
    commits.set(
      height,
      certificate.value.votes.map(({ cluster, epoch }) => ({ cluster, epoch })),
    )
    credentials.push(...block.value.credentials, ...certificate.value.credentials)
  }
  return { blocks, commits, credentials }
}

function* blockRows(tables: DatabaseSync, later: readonly RedoWrite[]) {
  yield* tables.prepare('SELECT height, hash, result, certificate, bytes FROM blocks').iterate()
  yield* later.filter((write) => write.kind === 'block')
}

function readIndex(tables: DatabaseSync, later: readonly RedoWrite[]): Map<string, Position> {
  const index = new Map<string, Position>()
  for (const row of tables.prepare('SELECT id, height, position FROM transactions').iterate()) {
    index.set(toHex(row.id as Uint8Array), { height: Number(row.height), index: Number(row.position) })
  }
  for (const write of later) {
    if (write.kind === 'transaction') index.set(write.id, { height: write.height, index: write.index })
  }
  return index
}

function readChanges(tables: DatabaseSync, later: readonly RedoWrite[]): DatabaseCopy['changes'] {
  const rows = tables.prepare("SELECT key, value FROM state WHERE key GLOB 'sys/members/*'").all()
  return [...rows, ...later.filter((write) => write.kind === 'state')]
    .filter(({ key }) => /^sys\/members\/\d+$/.test(String(key)))
    .map(({ key, value }) => {
      const executed = decodeFields(value as Uint8Array, (fields) => readChange(fields, executedChangeSchema))
      if (!executed.ok) throw new Error(`${key}: ${executed.why}`)
      return executed.value.change.what
    })
}
