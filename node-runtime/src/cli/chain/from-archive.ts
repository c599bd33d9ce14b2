/** AR4: `--archive` of `query`, `block` and `export`. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, Jws } from '@baton/shared/base/ids'
import type { Receipt } from '@baton/shared/core/chain/types'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { isContinuationNotice } from '@baton/shared/trust/continuation-notice'
import type { BatonClient } from '../../client/baton-client.ts'
import { makeProof, type SavedProof, type Subject, trustWith } from '../../client/proof-file.ts'
import { nullFor, type ProofSource } from '../../client/proof-source.ts'
import { Prover } from '../../client/prover.ts'
import { ArchiveSource } from '../../operator/archive/archive-source.ts'
import { openArchive } from '../../operator/archive/open-archive.ts'
import { noticesIn } from '../../setup/identity/known-notices.ts'

interface ArchiveOptions {
  readonly archive: string
  readonly ownerChanges?: string | undefined
}

/** With `prover`, which knows only what the archive has. @throws as `openArchive` and `noticesIn` */
export async function readArchive({ archive: path, ownerChanges }: ArchiveOptions, genesis: Genesis) {
  const archive = await openArchive(path, genesis, (await noticesIn(genesis, ownerChanges)).statements)
  const source = new ArchiveSource(archive)
  const sources = { transaction: (id: Hash) => source.transaction(id), block: source.block.bind(source) }
  return {
    source,
    sources,
    notices: archive.notices,
    prover: () => new Prover(genesis, archive.trust, { ...NO_STATE, ...sources }),
  }
}

/** Null: the blocks from `first` to `until` prove that the transaction was not executed. @throws BatonError NOT_HERE, and as `readArchive` */
export async function archivedReceipt(
  options: ArchiveOptions,
  genesis: Genesis,
  id: Hash,
  first: number,
  until: number,
): Promise<Receipt | null> {
  const { source } = await readArchive(options, genesis)
  // The index of an archive is not certified, so only the blocks can show that a transaction is missing.
  for (let next = first as Height | null; next !== null;) {
    const page = await source.blocks(next, until)
    const found = page.blocks.flatMap(({ transactions }) => transactions).find((one) => one.id === id)
    if (found !== undefined) return found.receipt
    next = page.next
  }
  return null
}

/**
 * A block or a transaction needs no node. The history of a record begins with its present state, which only a node has.
 * @param ofNodes runs work with a client of the nodes
 * @throws BatonError as `Prover` and `ArchiveSource`; BAD_REQUEST for a query of the state
 */
export async function proveFromArchive(
  subject: Subject,
  options: ArchiveOptions,
  genesis: Genesis,
  ofNodes: (work: (client: BatonClient) => Promise<SavedProof>) => Promise<SavedProof>,
  fresh: Parameters<BatonClient['proof']>[1],
): Promise<SavedProof> {
  if ('query' in subject) refuseState()
  const { sources, notices, prover } = await readArchive(options, genesis)
  const anchor = { genesis, application: refuseState }
  if (!('history' in subject)) return makeProof(prover(), anchor, subject, toSave(notices))
  return ofNodes(async (client) => {
    const present = JSON.parse((await client.proof({ query: `record/${subject.history}` }, fresh)).text)
    const known = await trustWith(genesis, present.notices, notices)
    const source: ProofSource = {
      ...NO_STATE,
      ...sources,
      state: async () => present.evidence.state,
      async transaction(id) {
        const proof = await client.proof({ transaction: id }).catch(nullFor('NOT_HERE'))
        return proof === null ? sources.transaction(id) : JSON.parse(proof.text).evidence.transactions[id]
      },
    }
    return makeProof(new Prover(genesis, known.trust, source), anchor, subject, toSave(known.notices))
  })
}

/** The format of a saved proof has no continuations. */
function toSave(notices: readonly Jws[]): readonly Jws[] {
  return notices.filter((line) => !isContinuationNotice(line))
}

const NO_STATE = { state: refuseState, ownerChanges: async () => null }

function refuseState(): never {
  throw new BatonError('BAD_REQUEST', 'an archive has blocks, and no state', {
    remedy: 'use --archive with `query transaction`, `query history`, `block` and `export`',
  })
}
