/**
 * Writes every verified vote that other clusters send to this node, as JSON lines in `votes.jsonl`, before the node acts on it. So this evidence
 * survives the process. There are two files of limited size.
 */
import { closeSync, fstatSync, openSync, renameSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import type { NodeId } from '@baton/shared/base/ids'
import type { Vote } from '@baton/shared/formats/votes/messages'

export const VOTE_JOURNAL = 'votes.jsonl'
/** Older votes, after a rotation of the journal. */
export const OLDER_JOURNAL = 'votes.1.jsonl'
const FILE_BYTES_MAX = 128 * 1024 * 1024

export class VoteJournal {
  readonly #folder: string
  #file: number | null = null
  #bytes = 0

  constructor(folder: string) {
    this.#folder = folder
    try {
      this.#file = this.#open()
    } catch {
      // The node runs without the journal, as after a failed write.
    }
  }

  /** Writes about a hundred bytes into the page cache. It needs no fsync, because only the process may die, not the host. */
  record(from: NodeId, vote: Vote): void {
    if (this.#file === null) return
    const { cluster, generation, epoch, height, round, type, block, signature } = vote
    const line = { cluster, generation, epoch, height, round, type, block, signature: toBase64Url(signature), from }
    try {
      this.#bytes += writeSync(this.#file, `${JSON.stringify(line)}\n`)
      if (this.#bytes >= FILE_BYTES_MAX) this.#rotate()
    } catch {
      // A journal that cannot be written must not stop a master. The store reports when the disk is full.
      this.close()
    }
  }

  close(): void {
    if (this.#file !== null) closeSync(this.#file)
    this.#file = null
  }

  #rotate(): void {
    this.close()
    renameSync(join(this.#folder, VOTE_JOURNAL), join(this.#folder, OLDER_JOURNAL))
    this.#file = this.#open()
  }

  #open(): number {
    const file = openSync(join(this.#folder, VOTE_JOURNAL), 'a', 0o600)
    this.#bytes = fstatSync(file).size
    return file
  }
}
