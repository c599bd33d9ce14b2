/**
 * `@baton/node/client`: a client of a Baton network for programs.
 *
 * ```ts
 * const client = new BatonClient(await loadContext('app.context.json'))
 * const pair = await loadKey('client.json')
 * const { height, receipt } = await client.execute(pair, [{ kind: 'put', key: 'a', value: 'b' }, { kind: 'put', key: 'c', value: 'd' }])
 * ```
 */
import { BatonError } from '@baton/shared/base/errors'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import { wrongField } from '../platform/text/check-input.ts'

export { formatAccount } from '@baton/shared/base/codec/account'
export { generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
export { BatonError, type ErrorCode } from '@baton/shared/base/errors'
export type { ClusterId, Hash, NetworkId, NodeId, PublicKey } from '@baton/shared/base/ids'
export type { OwnedAction, Party, PlainAction, Writers } from '@baton/shared/core/chain/transactions/actions'
export type { Action, Receipt } from '@baton/shared/core/chain/types'
export type { Holding, ListedRecord, ListOptions } from '@baton/shared/core/ledger/built-in/lists'
export type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
export type { Asset } from '@baton/shared/core/ledger/owned/assets'
export type { UsedReference } from '@baton/shared/core/ledger/owned/references'
export type { Genesis } from '@baton/shared/formats/genesis/genesis'
export type {
  FoundTransaction,
  Health,
  MembersAnswer,
  NodeStatus,
  QueryAnswer,
  Search,
  Submitted,
} from '../api/node-service.ts'
export { importKey } from '../setup/identity/import-key.ts'
export type { ExternalKey } from '../setup/identity/signing-key.ts'
export { readAccount } from './account.ts'
export type { AnyAction, Order, Seal } from './action.ts'
export { verifyProofFile } from './anchor.ts'
export { type BatchResult, BatonClient, type BatonClientOptions } from './baton-client.ts'
export type { BlockPage, BlockRange, ShownBlock } from './block-range.ts'
export type { CallOptions } from './call-time.ts'
export type { SignOptions } from './chain-facts.ts'
export type { Route } from './choice.ts'
export type { ClientTls, ClusterAccess } from './connections.ts'
export { type ContextOptions, readContext } from './context-options.ts'
// `@baton/node/did` is the same bundle, so that both have one `BatonClient` and one `BatonError`.
export * from './did/index.ts'
export { byEvent, type EmittedEvent, eventsOf, ownAction } from './events.ts'
export type { Executed } from './execute.ts'
export { loadContext, loadKey, loadReadingKey } from './key-files.ts'
export type { KnownMaster } from './known-network.ts'
export type { ProvenTransaction } from './proof.ts'
export type { SavedProof, Statement, Subject } from './proof-file.ts'
export type { ProvenBlock } from './proven-block.ts'
export type { OwnerChange, ProvenHistory, ProvenVersion } from './proven-history.ts'
export type { Freshness, ProvenMembers } from './proven-reads.ts'
export type { ProvenAnswer } from './prover.ts'
export { type Disclosed, discloseRecord, verifyDisclosure } from './sealed/disclosure.ts'
export { type ProvenReader, proveReader, publishReadingKey } from './sealed/readers.ts'
export { importReadingKey, newReadingKey, type ReadingKey } from './sealed/reading-key.ts'
export {
  type OpenedRecord,
  type OpenedValue,
  openRecord,
  openValue,
  type ReadingKeys,
  type Resealed,
  resealRecord,
} from './sealed/records.ts'
export { SealError } from './sealed/seal-error.ts'
export type { PageOptions, ProvenPage, TransactionPage } from './search.ts'
export { type ReadyTransaction, type Signer, signAction, signActions, signMint, signPut, signTransfer } from './sign.ts'
export type { HoldingPage, ListPage, ReadOptions, RecordPage } from './typed-reads.ts'
export { verifyAnswer } from './verify-answer.ts'

/** Parses a genesis document. @throws BatonError GENESIS_INVALID */
export function readGenesis(text: string): Genesis {
  if (typeof text !== 'string') throw wrongField('text', "must be text: read the file with 'utf8'")
  // A text from a file may still have its byte order mark.
  const parsed = parseGenesis(text.replace(/^\uFEFF/, ''))
  if (parsed.ok) return parsed.value
  throw new BatonError('GENESIS_INVALID', `the genesis document is not valid: ${parsed.why}`, {
    remedy: 'use the file genesis.json that `baton network init` wrote, unchanged',
  })
}
export type { Stale } from '../api/stale.ts'
