/**
 * Converts a progress file of version 0.1.0 or 0.2.0. It knows lines by their numbers, and does not say which were refused. The input may have been
 * edited since, so the chain is asked what each transaction has done (CLI22).
 */

import { toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeSigned, encodeTransaction } from '@baton/shared/core/chain/codec/transaction'
import { type AnyTransaction, applicationActions } from '@baton/shared/core/chain/types'
import * as z from 'zod'
import { type AnyAction, fitsFormat1, needsFormat1 } from '../../client/action.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import type { ChainFacts } from '../../client/chain-facts.ts'
import { inBatches } from '../../platform/at-once.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import type { InputLine } from '../input/input-line.ts'
import { Counts } from './counts.ts'
import { wholeLines } from './flushed-file.ts'
import { actionsIn, DIGEST_PATTERN, digestOf, isPayment } from './line-digest.ts'
import { readLine } from './prepare-line.ts'
import type { Entry, Header, Sent } from './progress-entries.ts'
import { type Decided, decidedAs } from './settle.ts'

export interface Converting {
  readonly client: Pick<BatonClient, 'transaction' | 'transactionState'>
  readonly facts: ChainFacts
  readonly signer: PublicKey | null
  /** Reads the input from its beginning. */
  readonly lines: () => AsyncIterable<InputLine>
}

/** A transaction that the file names. */
interface Named {
  /** The digests of the texts of the lines whose outcome the file has. */
  readonly texts: string[]
  /** Format 2: its last height, and the numbers of its lines. */
  sent: { readonly until: Height; readonly orders: readonly number[] } | null
}

const LOOKUPS_AT_ONCE = 32
/** Transactions of format 1 were not written down before they were sent. So many of the first unfinished lines may have been in flight. */
const IN_FLIGHT_MAX = 1_024
/** Payments were sent one by one. The one in flight had one of the next numbers, whatever number it has now. */
const NEXT_ORDERS = 4

/** @throws BatonError NOT_FOUND, NOT_HELD when the outcome of a line cannot be found. The file stays as it is then. */
export async function convertEarlier(file: string, header: Header, converting: Converting): Promise<readonly Entry[]> {
  const { named, lastOrder } = readEarlier(file)
  const entries: Entry[] = []
  const [executed, unproven] = [new Counts(), new Counts()]
  const open = new Map<string, NonNullable<Named['sent']>>()
  const isFound = await inBatches([...named], LOOKUPS_AT_ONCE, async ([id, one]) => {
    const decided = await decidedAs(converting.client, id)
    const lines = decided?.receipt.ok ? linesOf(decided, one, header.run) : []
    if (lines.length > 0) entries.push({ done: id, lines })
    for (const digest of lines) executed.add(digest)
    if (decided === null) for (const text of one.texts) unproven.add(text)
    if (decided === null && one.texts.length === 0 && one.sent !== null) open.set(id, one.sent)
    return decided !== null
  })
  const unfinished: Unfinished[] = []
  const isOpen = new Set([...open.values()].flatMap(({ orders }) => orders))
  const vouched: string[] = []
  for await (const line of converting.lines()) {
    const content = readLine(line)
    if (!content.ok) continue
    const [digest, actions] = [digestOf(content.value, converting.signer), actionsIn(content.value)]
    const pays = actions.some(isPayment)
    // Without its receipt, a payment may have been refused. A record counts as written, as it did for the earlier version.
    if (!pays && unproven.take(sha256(toUtf8(line.text)).slice(0, 16))) vouched.push(digest)
    else if (executed.take(digest) || actions.length === 0) continue
    else if (pays || isOpen.has(line.order) || unfinished.length < IN_FLIGHT_MAX) {
      unfinished.push({ order: line.order, digest, actions })
    }
  }
  if (unproven.total > 0)
    throw notOnChain(file, [...named].find(([, { texts }], at) => !isFound[at] && texts.length > 0)![0])
  if (vouched.length > 0) entries.push({ done: '', lines: vouched })
  if (converting.signer === null) return entries
  const search = { ...converting, signer: converting.signer, run: header.run, unfinished }
  const inFlight = await inFlightOfFormat1(search, header.rules ?? 1, lastOrder)
  return [...entries, ...(await inFlightOfFormat2(search, open)), ...inFlight.filter(({ sent }) => !named.has(sent))]
}

interface Unfinished {
  readonly order: number
  readonly digest: string
  readonly actions: readonly AnyAction[]
}

interface Search extends Converting {
  readonly signer: PublicKey
  readonly run: string
  readonly unfinished: readonly Unfinished[]
}

/** Builds each transaction again from the lines that give its id. A line that had one of its own is found wherever it stands now. */
async function inFlightOfFormat2(
  { client, facts, signer, run, unfinished }: Search,
  open: ReadonlyMap<string, NonNullable<Named['sent']>>,
): Promise<readonly Sent[]> {
  const found: Sent[] = []
  for (const [id, { until, orders }] of open) {
    const head = {
      network: facts.network,
      genesis: facts.genesis,
      sender: signer,
      nonce: `${run}-${orders[0]}`,
      until,
    }
    const candidates =
      orders.length === 1
        ? unfinished.map((line) => [line])
        : [unfinished.filter(({ order }) => orders.includes(order))]
    const same = candidates
      .filter((lines) => !needsFormat1(lines.flatMap(({ actions }) => actions)))
      .map((lines) => asSent({ ...head, actions: lines.flatMap(({ actions }) => actions) } as AnyTransaction, lines))
      .find(({ sent }) => sent === id)
    if (same !== undefined) found.push(same)
    else if ((await client.transactionState(id as Hash)) !== 'unknown') {
      throw new BatonError(
        'NOT_HELD',
        `transaction ${id} of an earlier run is still on its way, and its lines were edited`,
        {
          remedy: 'run the same command again when it is in a block',
        },
      )
    }
  }
  return found
}

/** The id of such a transaction follows from its line and the number that the line had. */
async function inFlightOfFormat1(search: Search, rules: number, lastOrder: number): Promise<readonly Sent[]> {
  const { client, facts, signer, run } = search
  const lines = search.unfinished.filter(({ actions }) => (rules < 2 ? fitsFormat1(actions) : needsFormat1(actions)))
  const withOrder = (line: Unfinished, order: number) =>
    asSent(
      { network: facts.network, sender: signer, nonce: `${run}-${order}`, action: line.actions[0] } as AnyTransaction,
      [line],
    )
  const payments = lines.filter(({ actions }) => actions.some(isPayment))
  const candidates = [
    ...lines.slice(0, IN_FLIGHT_MAX).map((line) => withOrder(line, line.order)),
    ...payments.flatMap((line) => Array.from({ length: NEXT_ORDERS }, (_, at) => withOrder(line, lastOrder + at + 1))),
  ]
  const distinct = [...new Map(candidates.map((one) => [one.sent, one])).values()]
  const states = await inBatches(distinct, LOOKUPS_AT_ONCE, ({ sent }) => client.transactionState(sent as Hash))
  const known = distinct.filter((_, at) => states[at] !== 'unknown')
  // The node may be behind. So the next payment keeps the transaction that the earlier version has given it, or would have.
  const [next] = payments
  return next === undefined || known.some(({ pays }) => pays) ? known : [...known, withOrder(next, next.order)]
}

function asSent(transaction: AnyTransaction, lines: readonly Unfinished[]): Sent {
  const unsigned = encodeTransaction(transaction)
  const pays = applicationActions(transaction).some(isPayment)
  return { sent: sha256(unsigned), lines: lines.map(({ digest }) => digest), pays, unsigned: toBase64Url(unsigned) }
}

/** Lines that shared a transaction had one action each. A line that was signed already has a nonce of its own. */
function linesOf({ bytes }: Decided, { sent }: Named, run: string): readonly string[] {
  const signed = decodeSigned(sha256, bytes)
  if (!signed.ok || !signed.value.transaction.nonce.startsWith(`${run}-`))
    return [digestOf({ kind: 'signed', bytes }, null)]
  const all = applicationActions(signed.value.transaction)
  const lines = sent !== null && sent.orders.length > 1 ? all.map((action) => [action]) : [all]
  return lines.map((actions) => digestOf({ kind: 'actions', actions }, signed.value.transaction.sender))
}

const order = z.int().min(1)
const range = z.tuple([order, order]).refine(([first, last]) => last - first < LIMITS.transactionActions)
const earlierEntry = z.union([
  z.object({ line: order, of: z.string().regex(DIGEST_PATTERN), id: z.string() }),
  z.object({ sent: z.string(), until: order, lines: z.array(range).max(LIMITS.transactionActions) }),
  z.object({ dropped: z.string() }),
])

function readEarlier(file: string): { readonly named: ReadonlyMap<string, Named>; readonly lastOrder: number } {
  const named = new Map<string, Named>()
  const of = (id: string) => named.get(id) ?? named.set(id, { texts: [], sent: null }).get(id)!
  let lastOrder = 0
  for (const text of wholeLines(file)) {
    const entry = earlierEntry.safeParse(jsonIn(text)).data
    if (entry === undefined) continue
    if ('dropped' in entry) named.delete(entry.dropped)
    else if ('sent' in entry) {
      const orders = entry.lines.flatMap(([first, last]) =>
        Array.from({ length: last - first + 1 }, (_, at) => first + at),
      )
      of(entry.sent).sent = { until: entry.until as Height, orders }
    } else {
      of(entry.id).texts.push(entry.of)
      lastOrder = Math.max(lastOrder, entry.line)
    }
  }
  return { named, lastOrder }
}

function notOnChain(file: string, id: string): BatonError {
  return new BatonError(
    'NOT_FOUND',
    `${file} names transaction ${id}, which the node does not have: nothing was sent`,
    {
      remedy:
        'give --url of a node that has all blocks. If the file was submitted to another network, name a new progress file with --resume',
    },
  )
}
