/** SE6: one version of a sealed record, shown to somebody who is no reader. The file has its text, its salt and its proof, and no key. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { executedProposals, type SpelledOut, writtenBy } from '@baton/shared/core/chain/transactions/effects'
import type { AnyTransaction, Receipt } from '@baton/shared/core/chain/types'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import * as z from 'zod'
import { checked } from '../../platform/text/check-input.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { positive, recordKey } from '../action-fields.ts'
import { verifyProofFile } from '../anchor.ts'
import type { BatonClient } from '../baton-client.ts'
import { fileText } from '../call-arguments.ts'
import type { SavedProof, Statement, Subject } from '../proof-file.ts'
import { envelopeIn, isContentOf, open } from './envelope.ts'
import { genesisOf } from './readers.ts'
import { readingKeys } from './reading-key.ts'
import { noRecord, type ReadingKeys } from './records.ts'

const FORMAT = 'baton-disclosure/1'
/** Every such file begins so. */
export const DISCLOSURE_START = /^\uFEFF?\{\s*"format": "baton-disclosure\//

/** What a disclosure proves. */
export interface Disclosed {
  readonly key: string
  readonly version: number
  readonly text: string
  /** As the writer has named them. */
  readonly readers: readonly string[]
  /** It was the present version at this height, or was written there. `time` is the date of the block in ms. */
  readonly height: Height
  readonly time: number
}

const fileSchema = z.strictObject({
  format: z.literal(FORMAT),
  key: z.string(),
  version: z.int(),
  text: z.string(),
  salt: z.string(),
  proof: z.string(),
})

/**
 * Returns the text of a file for `verifyDisclosure`.
 * @param client with `genesis`
 * @param options `version`: default is the present one
 * @throws BatonError NOT_FOUND; as `openRecord`
 */
export async function discloseRecord(
  client: BatonClient,
  key: string,
  keys: ReadingKeys,
  options: { readonly version?: number | undefined } = {},
): Promise<string> {
  return disclose(client, key, keys, options, (subject) => client.proof(subject))
}

type Prove = (subject: Subject) => Promise<SavedProof>

/** The same with proofs from another source, such as an archive. */
export async function disclose(
  client: BatonClient,
  key: string,
  keys: ReadingKeys,
  options: { readonly version?: number | undefined },
  prove: Prove,
): Promise<string> {
  checked(recordKey, key, 'key')
  const given = checked(readingKeys, keys, 'keys')
  const { version } = checked(z.strictObject({ version: positive.optional() }), options, 'options')
  const proof = await proofOfVersion(prove, key, version)
  const record = recordIn(proof, key)
  if (record === null) throw noRecord(key)
  const { text, salt } = await open({ genesis: await genesisOf(client), key }, record.value, given)
  return textOf({ format: FORMAT, key, version: record.version, text, salt, proof: proof.text })
}

/** Needs no node and no key. @param trusted as for `verifyProofFile` @throws BatonError PROOF_INVALID */
export async function verifyDisclosure(
  file: string,
  trusted: Parameters<typeof verifyProofFile>[1],
): Promise<Disclosed> {
  const whole = checked(fileText, file, 'file')
    .replace(/^\uFEFF/, '')
    .replaceAll('\r\n', '\n')
  const said = fileSchema.safeParse(jsonIn(whole)).data
  // Otherwise it could have one text for people, and a second one for this check.
  if (said === undefined || textOf(said) !== whole) throw invalid('the file is no disclosure, or was changed')
  const { key, version, text } = said
  const statement = await verifyProofFile(said.proof, trusted)
  const record = recordIn(statement, key)
  if (record?.version !== version) throw invalid('its proof is not of this version of the record')
  const envelope = envelopeIn(record.value)
  if (envelope === null || !isContentOf(envelope, { genesis: genesisHash(sha256, trusted.genesis), key }, said)) {
    throw invalid('its text is not the one that is sealed in the record')
  }
  const { height, time } = statement.shows
  return { key, version, text, readers: envelope.readers, height, time }
}

/** The present version needs no block, and an earlier one no block before its own: nodes may have dropped those. */
async function proofOfVersion(prove: Prove, key: string, version: number | undefined): Promise<SavedProof> {
  const state = await prove({ query: `record/${key}` })
  const present = state.shows.value as RecordEntry | null
  if (version === undefined || version === present?.version) return state
  const executedIn = ({ shows }: Statement) => shows as unknown as { transaction: AnyTransaction; receipt: Receipt }
  let id: Hash | null = present !== null && version < present.version ? present.transaction : null
  while (id !== null) {
    const proof = await prove({ transaction: id })
    const { transaction, receipt } = executedIn(proof)
    const proposals = new Map<Hash, AnyTransaction>()
    for (const one of executedProposals(transaction, receipt)) {
      proposals.set(one, executedIn(await prove({ transaction: one })).transaction)
    }
    const written = writtenBy(transaction, receipt, (one) => proposals.get(one) ?? null).find((one) => one.key === key)
    if (written?.version === version) return proof
    id = written?.previous ?? null
  }
  throw noRecord(key, version)
}

function recordIn({ subject, shows }: Statement, key: string): Pick<RecordEntry, 'version' | 'value'> | null {
  if ('query' in subject) return subject.query === `record/${key}` ? (shows.value as RecordEntry | null) : null
  const effects = 'transaction' in subject ? (shows.effects as readonly SpelledOut[]) : []
  const put = effects.find((one) => one.kind === 'put' && one.key === key)
  return put?.kind === 'put' && put.version !== undefined ? { version: put.version, value: put.value } : null
}

function textOf(content: z.infer<typeof fileSchema>): string {
  return `${JSON.stringify(content, null, 2)}\n`
}

function invalid(why: string): BatonError {
  return new BatonError('PROOF_INVALID', `the disclosure proves nothing: ${why}`, {
    remedy: 'do not rely on this file; ask for a new one, made with `baton reader disclose`',
  })
}
