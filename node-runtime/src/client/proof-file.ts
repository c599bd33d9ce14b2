/** API22: a proof as a file, which anyone can verify with genesis alone. The file is a source of proofs like a node, and is trusted as little. */

import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { Hash, Height, Jws, UnixMs } from '@baton/shared/base/ids'
import { isJsonTooHeavy, listOf } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import type { Queries } from '@baton/shared/core/chain/proofs/proven-view'
import { effectsOf, spelledOut } from '@baton/shared/core/chain/transactions/effects'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { changeNoticeSchema, isChangeNotice } from '@baton/shared/trust/change-notice'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import * as z from 'zod'
import { stringify } from '../api/answer.ts'
import { requireProven } from './ask-changes.ts'
import type { ProofSource } from './proof-source.ts'
import { proveHistory } from './proven-history.ts'
import { Prover } from './prover.ts'

/** What a proof is about: the path of a query, the key of a record, the id of a transaction, or a height. */
export type Subject =
  | { readonly query: string }
  | { readonly history: string }
  | { readonly transaction: Hash }
  | { readonly block: number }

/** What a proof proves. */
export interface Statement {
  readonly subject: Subject
  /** Plain data, derived from the proof. It is true at `height`; `time` is the date of the block in ms. */
  readonly shows: { readonly height: Height; readonly time: number; readonly [field: string]: unknown }
}

export interface SavedProof extends Statement {
  /** The content of the file. */
  readonly text: string
}

/** What a reader trusts. */
export interface Anchor {
  readonly genesis: Genesis
  /** Called only for a query. @throws BatonError when the reader does not have the application of the network */
  readonly application: () => Queries | Promise<Queries>
}

/** By the version of its state proofs. An earlier program says of a later format that it needs an upgrade (LE52). */
const FORMATS = { 1: 'baton-proof/1', 2: 'baton-proof/2' } as const
/** Every proof file begins so. */
export const PROOF_FILE_START = /^\uFEFF?\{\s*"format": "baton-proof\//

const subjectSchema = z.union([
  z.strictObject({ query: z.string() }),
  z.strictObject({ history: z.string() }),
  z.strictObject({ transaction: id.hash }),
  z.strictObject({ block: z.int().positive() }),
])

const fileSchema = z.strictObject({
  format: z.enum(Object.values(FORMATS)),
  network: z.string(),
  genesis: id.hash,
  subject: subjectSchema,
  shows: z.looseObject({}),
  notices: listOf(z.union([id.jws, changeNoticeSchema]), { max: READ_LIMITS.fileStatements }).refine(
    (lines) => lines.filter((line) => !isChangeNotice(line)).length <= LIMITS.notices,
    'too many',
  ),
  evidence: z.strictObject({
    transactions: z.record(z.string(), z.unknown()),
    state: z.unknown().optional(),
    block: z.unknown().optional(),
    ownerChanges: listOf(id.hash).nullable().optional(),
  }),
})

/** @param notices those that `prover` trusts beside genesis @throws BatonError as `Prover` */
export async function makeProof(
  prover: Prover,
  anchor: Anchor,
  subject: Subject,
  notices: readonly Jws[],
): Promise<SavedProof> {
  const { genesis } = anchor
  const shows = await show(prover, anchor, subject)
  const head = { format: FORMATS[prover.proofVersion], network: genesis.network, genesis: genesisHash(sha256, genesis) }
  return { subject, shows, text: textOf(plain({ ...head, subject, shows, notices, evidence: prover.evidence })) }
}

/**
 * Needs no node.
 * @param known notices and changes of the members that hold, whatever the file says or leaves out
 * @throws BatonError PROOF_INVALID
 */
export async function checkProofFile(text: string, anchor: Anchor, known: readonly Jws[] = []): Promise<Statement> {
  const { genesis } = anchor
  const file = readFile(text)
  if (file.genesis !== genesisHash(sha256, genesis) || file.network !== genesis.network) {
    throw new BatonError('PROOF_INVALID', `the proof is for another genesis document, with the hash ${file.genesis}`, {
      remedy: 'give genesis.json of the network that the proof is from',
    })
  }
  const { trust } = await trustWith(genesis, known, file.notices)
  requireProven(known, trust)
  const prover = new Prover(genesis, trust, fileSource(file.evidence))
  // A missing application is the reader's error. A query that it refuses is the file's.
  if ('query' in file.subject) await anchor.application()
  const shows = await show(prover, anchor, file.subject).catch((error: unknown) => {
    const isOfFile = error instanceof BatonError && (error.code === 'PROOF_INVALID' || error.code === 'BAD_REQUEST')
    throw isOfFile ? invalid(error.message) : error
  })
  if (!isPartOf(file.shows, shows)) throw invalid('the file shows something else than it proves')
  if (Object.keys(file.evidence.transactions).some((one) => !Object.hasOwn(prover.evidence.transactions, one))) {
    throw invalid('the file has the proof of a transaction that it leaves out of what it shows')
  }
  return { subject: file.subject, shows }
}

/** Leaves out the notices that do not verify. @param then as for `NoticeBook.believe` */
export async function trustWith(genesis: Genesis, first: readonly Jws[], then: readonly Jws[] = []) {
  const book = new NoticeBook(genesis)
  return { notices: await book.believe(first, then, Date.now() as UnixMs), trust: book.trust }
}

async function show(prover: Prover, { application }: Anchor, subject: Subject): Promise<Statement['shows']> {
  if ('query' in subject) {
    const { path, height, time, value } = await prover.query(await application(), subject.query)
    return { path, height, time, value }
  }
  if ('history' in subject) return plain(await proveHistory(prover, subject.history))
  if ('block' in subject) {
    const { transactions, ...block } = await prover.block(subject.block as Height)
    const executed = transactions.map(({ id, transaction, receipt }) => ({ id, transaction, receipt }))
    return plain({ ...block, executed })
  }
  const { bytes: _, ...executed } = await prover.transaction(subject.transaction)
  const effects = effectsOf(executed.transaction, executed.receipt, await prover.proposalsOf(executed))
  return plain({ ...executed, effects: effects.map(spelledOut) })
}

function fileSource({ state, block, transactions, ownerChanges = null }: z.infer<typeof fileSchema>['evidence']) {
  return {
    state: async () => state,
    block: async () => block,
    transaction: async (wanted) => transactions[wanted],
    ownerChanges: async () => ownerChanges,
  } satisfies ProofSource
}

/** The checksum only finds damage, also in places that no signature covers. A forger can compute it. */
function textOf(content: object): string {
  const checksum = sha256(toUtf8(JSON.stringify(content)))
  return `${JSON.stringify({ ...content, checksum }, null, 2)}\n`
}

/** A file must be as it was written, except for what Windows does to a text. So a name cannot be in it twice, once for people and once for this check. */
function readFile(given: string): z.infer<typeof fileSchema> {
  if (!PROOF_FILE_START.test(given)) throw invalid('the file is not a proof')
  const text = given.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n')
  const content = unchangedContent(text)
  if (content === null) throw invalid('the file was changed or damaged after it was saved')
  const parsed = fileSchema.safeParse(content)
  if (parsed.success) return parsed.data
  const [field] = parsed.error.issues[0]!.path
  throw invalid(field === 'format' ? 'only a newer version of Baton can read the file' : 'the file is malformed')
}

function unchangedContent(text: string): object | null {
  if (isJsonTooHeavy(text)) return null
  try {
    const { checksum: _, ...content } = JSON.parse(text)
    return textOf(content) === text ? content : null
  } catch {
    return null
  }
}

/** A later version may derive more fields than the one that saved the file. */
function isPartOf(said: unknown, proven: unknown): boolean {
  if (typeof said !== 'object' || said === null || typeof proven !== 'object' || proven === null) return said === proven
  if (Array.isArray(said) !== Array.isArray(proven)) return false
  if (Array.isArray(said) && said.length !== (proven as unknown[]).length) return false
  const fields = proven as Readonly<Record<string, unknown>>
  return Object.entries(said).every(([name, value]) => Object.hasOwn(fields, name) && isPartOf(value, fields[name]))
}

function plain(value: object) {
  return JSON.parse(stringify(value))
}

function invalid(message: string): BatonError {
  return new BatonError('PROOF_INVALID', message, {
    remedy: 'do not rely on this file; ask for a new one, made with `baton query --genesis FILE --save FILE`',
  })
}
