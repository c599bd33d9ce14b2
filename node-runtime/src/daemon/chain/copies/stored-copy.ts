/** RT10: the blocks in a data folder, a backup or a database that was set aside, with those that only its log has. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height } from '@baton/shared/base/ids'
import { credentialsAt } from '@baton/shared/core/chain/blocks/token-history'
import { decodeStoredBlock } from '@baton/shared/core/chain/codec/block'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import type { Span } from '@baton/shared/core/chain/retention/inventory'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { lastDecisionBelow, loggedBlocks, type ReadableLog } from '@baton/shared/core/node/log/logged-blocks'
import type { BlockMark } from '@baton/shared/formats/members/continuation'
import { peekToken } from '@baton/shared/trust/continuation-notice'
import { firstPredecessor } from '../../host/folder-owner.ts'
import { promisesIn } from '../../store/promise-table.ts'
import { openReadOnlyChain } from '../../store/read-only-chain.ts'
import { DATABASE_FILE, REDO_FILES } from '../../store/schema.ts'
import { StoredFolder } from '../../store/stored-folder.ts'
import type { StoredView } from '../../store/stored-view.ts'

/** Throws BatonError STORAGE_DAMAGED, STORAGE_FAILED, and errors of SQLite. */
export class StoredCopy implements Disposable {
  readonly view: StoredView
  /** Null: the folder does not show it. */
  readonly genesis: Hash | null
  readonly heights: Span
  /** EL6. */
  readonly hasWholeLog: boolean
  readonly #log: ReadableLog
  readonly #opened: DisposableStack

  constructor(folder: string) {
    using opening = new DisposableStack()
    const hasJournal = [`${DATABASE_FILE}-wal`, ...REDO_FILES].some((name) => existsSync(join(folder, name)))
    const closed = hasJournal ? null : opening.use(new StoredFolder(folder))
    const view = closed?.view() ?? caughtUp(opening.use(openReadOnlyChain(folder)))
    const { base, resync } = promisesIn(view.promises())
    this.view = view
    this.genesis = closed?.owner()?.genesis ?? firstPredecessor(view)
    this.#log = { base: base?.index ?? 0, last: 2 ** 48, entry: (index) => [...view.entries(index, index)][0] }
    this.hasWholeLog = resync?.needed !== true && view.tip() > 0
    const [next] = loggedBlocks(this.#log, sha256, view.tip() + 1)
    // RC6: after a fork, the log has the blocks of the other side.
    const [block, last] = [next && decodeStoredBlock(sha256, next.block), view.block(view.tip())]
    const continues = block?.ok === true && (last === null || block.value.header.previous === last.hash)
    const logged = continues ? lastDecisionBelow(this.#log, Number.POSITIVE_INFINITY)?.height : 0
    this.heights = { from: firstBlock(view), to: Math.max(view.tip(), logged ?? 0) }
    this.#opened = opening.move()
  }

  /** Of its last executed block. */
  get mark(): BlockMark {
    const height = this.view.tip()
    return { height, tokens: (credentialsAt(this.view, height) ?? []).flatMap((one) => peekToken(one) ?? []) }
  }

  /** Until the first one that it lacks. Nothing is verified. */
  *blocksFrom(from: number) {
    let height = from
    for (; height <= this.view.tip(); height++) {
      const stored = this.view.block(height as Height)
      if (stored === null) return
      yield { block: stored.bytes, certificate: stored.certificate }
    }
    if (height <= this.heights.to) yield* loggedBlocks(this.#log, sha256, height)
  }

  hashAt(height: number): Hash | null {
    const [one] = this.blocksFrom(height)
    const certificate = one && decodeCertificate(one.certificate)
    return certificate?.ok ? certificate.value.block : null
  }

  /** The part of another copy that is of the same chain as this one. Null: they have no block in common, or the other does not answer. */
  async sharedWith(other: Span, hashAt: (height: number) => Promise<Hash | null> | Hash | null): Promise<Span | null> {
    const from = Math.max(other.from, this.heights.from)
    let [same, differs] = [from - 1, Math.min(other.to, this.heights.to) + 1]
    for (let height = differs - 1; height > same; height = Math.floor((same + differs) / 2)) {
      const hash = await hashAt(height)
      if (hash !== null && hash === this.hashAt(height)) same = height
      else differs = height
    }
    return same < from ? null : { from: other.from, to: same }
  }

  [Symbol.dispose](): void {
    this.#opened.dispose()
  }
}

function caughtUp(chain: ReturnType<typeof openReadOnlyChain>): StoredView {
  chain.catchUp()
  return chain
}
