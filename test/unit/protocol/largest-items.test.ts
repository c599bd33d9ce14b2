/** HI5: each limit of a page or message, held against the largest item that the other limits allow. */

import type { Credential, Height, Jws, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import { encodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import type { LogEntry } from '@baton/shared/formats/log/types'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { StatementPayloads } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import { noticeFrames } from '@baton/shared/wire/control'
import { fitsWelcome, fittingMasters } from '@baton/shared/wire/master-table'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import { expect, test } from 'vitest'
import { LARGE_PAGE_BYTES, LargePages } from '../../../node-runtime/src/daemon/chain/snapshots/large-pages.ts'
import { BUDGET_MIB, limitsOf, weightOf } from '../../../node-runtime/src/platform/memory-budget.ts'
import { AUTHORITY, HASH_A, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { encodePeer } from '../../support/whole-forms.ts'

const LEAST = limitsOf(BUDGET_MIB.least)
const NAME = 'n'.repeat(63)
const NAMES = { network: NAME, cluster: NAME, node: NAME }
const bytes = (length: number) => new Uint8Array(length)
const times = <Item>(count: number, item: Item): Item[] => Array.from({ length: count }, () => item)
const jwsOf = (characters: number) => `a.${'b'.repeat(characters - 4)}.c` as Jws

function signed<Kind extends keyof StatementPayloads>(kind: Kind, changes: object): Promise<Jws> {
  return signStatement(kind, { ...PAYLOADS[kind], ...changes }, AUTHORITY.privateKey)
}

/** Of a node that has joined with a token, and whose certificate was renewed: each step wraps the one before. */
async function longestCredential(): Promise<Credential> {
  const token = await signed('joinToken', { ...NAMES, site: NAME, renewUntil: PAYLOADS.joinToken.expiresAt })
  const first = await signed('certificate', { ...NAMES, site: NAME, token })
  const renewal = await signed('renewal', { ...NAMES, certificate: first })
  const grant = await signed('grant', {
    ...NAMES,
    syncSet: times(LIMITS.nodesPerCluster, NAME),
  })
  return { grant, certificate: await signed('renewedCertificate', { ...NAMES, renewal }) }
}

const credential = await longestCredential()
const credentials = times(LIMITS.clusters, credential)
const block = bytes(LIMITS.blockBytes)
const certificate = bytes(JSON.stringify(credentials).length + LIMITS.clusters * 200)
const notice = jwsOf(LIMITS.noticeCharacters)
const token = { generation: 0, epoch: 1 }
const position = { index: 1, hash: HASH_A }
const entryOf = (body: Uint8Array) => ({ ...position, token, kind: 'body', body, previous: HASH_A }) as LogEntry
const append = (entries: readonly LogEntry[]) => ({ t: 'append', token, after: position, entries, held: 1 })
const receipt = encodeReceipt({
  id: HASH_A,
  height: 1 as Height,
  index: 0,
  ok: true,
  data: 'r'.repeat(LIMITS.receiptBytes - 50),
})
const pageOf = (length: number) => ({
  t: 'statePage',
  request: 2 ** 40,
  page: new LargePages().answerWith('n' as NodeId, 1, bytes(length)),
})

test.each<readonly [string, object]>([
  ['a log entry with a block', append([entryOf(block)])],
  [
    'the most log entries',
    append(times(LIMITS.appendEntries, entryOf(bytes(LIMITS.appendBytes / LIMITS.appendEntries)))),
  ],
  [
    'a range of blocks that ends with the largest',
    {
      t: 'blocks',
      request: 1,
      height: 1,
      blocks: [bytes(LIMITS.blockRangeBytes - 1), block].map((one) => ({ block: one, certificate })),
    },
  ],
  ['a forwarded transaction', { t: 'submit', request: 1, transaction: bytes(LIMITS.transactionBytes) }],
  ['its receipt', { t: 'submitResult', request: 1, outcome: { ok: true, receipt } }],
  ['the credentials of all clusters', { t: 'inform', credentials }],
  ['all notices', { t: 'roster', nodes: [], notices: times(LIMITS.notices, notice) }],
  ['the longest page that is sent whole', pageOf(LIMITS.peerFrameBytes - 1_024)],
  ['a page as long as a frame', pageOf(LIMITS.peerFrameBytes)],
])('[HI5] a peer reads %s', (_, message) => {
  const read = decodePeer(encodePeer(message as PeerMessage))
  expect(read.ok ? read.message.t : read.why).toBe((message as PeerMessage).t)
})

const tableOf = (masters: readonly Credential[]) =>
  signed('masterTable', { network: NAME, masters: fittingMasters(masters) })
const table = await tableOf(credentials.map((one) => ({ ...one })))
const frameOf = (message: object) => JSON.stringify(message).length
const member = { ...NAMES, certificate: credential.certificate, peerAddress: NAME, apiAddress: NAME }
/** JSON spells a character in up to six, and bytes take a third more. */
const asJson = (length: number) => 8 * length

test.each<readonly [string, number, number]>([
  ['the master table of the largest network', table.length, LIMITS.masterTableCharacters],
  [
    'a frame with the longest table',
    frameOf({ t: 'masters', table: jwsOf(LIMITS.masterTableCharacters) }),
    LIMITS.controlFrameBytes,
  ],
  ['the nodes of the largest cluster', frameOf(times(LIMITS.nodesPerCluster, member)), LIMITS.registerCharacters],
  ['a frame of notices', frameOf(noticeFrames(times(LIMITS.notices, notice))[0]!), LIMITS.controlFrameBytes],
  [
    'a frame of findings',
    frameOf({ t: 'findings', findings: jwsOf(LIMITS.findingsCharacters) }),
    LIMITS.controlFrameBytes,
  ],
  ['the answer with all notices', frameOf(times(LIMITS.notices, notice)), LIMITS.controlAnswerBytes],
  [
    'a page of events, in UTF-8',
    3 * (LIMITS.eventPageCharacters + 2 * LIMITS.evidenceCharacters),
    LIMITS.controlAnswerBytes,
  ],
  [
    'a request with a statement and a certificate',
    LIMITS.statementCharacters + credential.certificate.length,
    LIMITS.controlBodyBytes,
  ],
  [
    'a page of history',
    2 * LIMITS.blockBytes + LIMITS.blockTransactions * LIMITS.receiptBytes + 2 * certificate.length,
    LARGE_PAGE_BYTES,
  ],
  ['the largest transaction in a proposal', LIMITS.transactionBytes, LIMITS.proposedBytes],
  ['the largest transaction in a share of the mempool', LIMITS.transactionBytes, LIMITS.shareBytes],
  ['the largest transaction in a line of input', asJson(LIMITS.transactionBytes), LIMITS.inputLineCharacters],
  [
    'a page of a search',
    asJson(LIMITS.pageBytes + LIMITS.transactionBytes + LIMITS.receiptBytes),
    READ_LIMITS.ledgerAnswerBytes,
  ],
  ['the transactions of a page of blocks', asJson(LIMITS.pageBytes + LIMITS.blockBytes), READ_LIMITS.ledgerAnswerBytes],
  ['the largest frame in the queue of any link', LIMITS.peerFrameBytes + 1_024, LIMITS.peerQueueBytes],
  ['the largest batch in the least budget', LIMITS.batchBytes, LEAST.bodyBytes],
  [
    'its transactions in the submissions',
    weightOf(LIMITS.batchBytes, LIMITS.batchTransactions),
    LEAST.submissionWeight,
  ],
  ['its transactions in the mempool', weightOf(LIMITS.batchBytes, LIMITS.batchTransactions), LEAST.mempoolWeight],
  ['the gossip for one block in the least budget', LIMITS.proposedBytes + LIMITS.transactionBytes, LEAST.gossipBytes],
  ['the transactions of a block in a saved proof', asJson(LIMITS.blockBytes), LIMITS.proofFileBytes],
  ['the transactions of a block in a stream', asJson(LIMITS.blockBytes), READ_LIMITS.ledgerAnswerBytes],
])('[HI5] there is room for %s', (_, largest, limit) => {
  expect(largest).toBeLessThanOrEqual(limit)
})

test('[HI5, NW2] a table that is too long keeps the newest grants, and does not travel in the welcome', async () => {
  const issuedAt = PAYLOADS.grant.issuedAt + 1
  const newest = { ...credential, grant: await signed('grant', { issuedAt }) }
  const kept = fittingMasters([...credentials.slice(1).map((one) => ({ ...one })), newest])
  expect(kept.length).toBeLessThan(LIMITS.clusters)
  expect(kept.at(-1)).toBe(newest)
  expect([table, await tableOf([newest])].map(fitsWelcome)).toEqual([false, true])
})
