/** One process of a real holder, of three with a threshold of two, and what the liar can send it. Its time stands, so it waits for ever for a holder that it hears. */

import type { Instant, NodeId } from '@baton/shared/base/ids'
import { signersOf } from '@baton/shared/core/mastership/signer/shares/giver'
import { Holder } from '@baton/shared/core/mastership/signer/shares/holder'
import type { Recorded } from '@baton/shared/core/mastership/signer/shares/ports'
import type { ShareMessage, ShareMessageOf, Vouched } from '@baton/shared/formats/share-messages'
import {
  askOf,
  CHAIN,
  type Master,
  PATIENCE_MS,
  partOf,
  read,
  SPLIT,
  symbolicShare,
  voucherOf,
} from '../../sim/validator/holders.ts'
import { type Json, type Running, toJson } from './snapshot.ts'

export const HONEST = ['b', 'c'] as unknown as readonly [NodeId, NodeId]
export const LIAR = 'liar' as NodeId
/** Two contents in one place, and a later place. */
export const TEXTS = ['prevote 1/0 a', 'prevote 1/0 b', 'prevote 1/1 a'] as const
/** Long after the start of the process. */
const NOW = 1e6

export interface Disk {
  readonly recorded: Recorded
  readonly master: Master
}

export interface Start extends Disk {
  readonly self: NodeId
  readonly life: number
}

export type Input =
  | { readonly kind: 'master'; readonly master: Master }
  | { readonly kind: 'link'; readonly isUp: boolean }
  | { readonly kind: 'engine'; readonly text: string }
  | { readonly kind: 'message'; readonly from: NodeId; readonly message: ShareMessage }
  | { readonly kind: 'tell' | 'sync' }

export interface Output {
  /** For the other honest holder. */
  readonly sent: Json<Input>[]
  /** The echoes with which the liar can pass on what it has just seen of this holder. */
  readonly leaked: Json<Input>[]
  readonly signed: string[]
  readonly breaches: string[]
}

export interface View {
  readonly master: Master
  /** What a loss of power leaves. */
  readonly disk: Json<Disk>
  /** Requests of the liar as master, with the last two commitments that it has got. */
  readonly asks: readonly (readonly [text: string, Json<Input>])[]
  /** Its part for the last request of this holder. */
  readonly parts: Json<Input> | null
}

export function startHolder({ self, life, recorded, master }: Start): Running<Input, Output, View> {
  const other = HONEST.find((node) => node !== self)!
  const own = { recorded, stored: recorded, master, isLinked: false, nonces: 0, offers: 0 }
  const liar = { commitments: [] as (readonly string[])[], asked: null as ShareMessageOf<'ask'> | null }
  let [now, output] = [0, nothing()]
  const fresh = () => `${self}${life}-${++own.nonces}`
  const share = symbolicShare(self, { nodes: [...HONEST, LIAR], threshold: 2 }, fresh, (what) =>
    output.breaches.push(what),
  )
  const toLiar = (message: ShareMessage) => {
    const offered = message.k === 'offer' ? message.splits[0]!.commitments : null
    if (offered !== null && offered[0] !== liar.commitments[0]?.[0])
      liar.commitments = [offered, ...liar.commitments.slice(0, 1)]
    if (message.k === 'parts') output.signed.push(message.parts[0]!.split('|')[1]!)
    if (message.k === 'ask') liar.asked = message
  }
  const vouch: typeof share.vouch = (entry) => {
    const vouched: Vouched = { entry, by: self, voucher: share.vouch(entry) }
    output.leaked.push(fromLiar({ k: 'echo', id: 0, vouched }))
    return vouched.voucher
  }
  const holder = new Holder(
    {
      self,
      shares: () => [{ ...share, vouch }],
      master: () => own.master,
      // Waiting for the liar gains nothing: it may say at once that it knows nothing.
      hears: (node) => node === other && own.isLinked,
      patienceMs: () => PATIENCE_MS,
      // Time stands, so a head start would never end.
      hedgeMs: () => 0,
      now: () => now as Instant,
      read,
      decided: () => 1,
      send: (to, message) => {
        if (to === LIAR) toLiar(message)
        else if (own.isLinked) output.sent.push(toJson({ kind: 'message', from: self, message }))
      },
      flush: () => {},
      disk: {
        ageMs: () => 0,
        read: () => own.recorded,
        write: (_, written) => Object.assign(own, { recorded: written }),
        synced: (done) => [take({ kind: 'sync' }, output), done()],
      },
      blame: () => {},
    },
    CHAIN,
  )
  now = NOW
  holder.poll()
  holder.broadcastOffers()

  function take(input: Input, into = nothing()): Output {
    output = into
    if (input.kind === 'sync') {
      own.stored = own.recorded
      return output
    }
    if (input.kind === 'master') own.master = input.master
    if (input.kind === 'link') own.isLinked = input.isUp
    if (input.kind === 'link' && input.isUp) holder.linkOpened(other)
    if (input.kind === 'tell') holder.broadcastOffers()
    if (input.kind === 'message') holder.onMessage(input.from, input.message)
    if (input.kind === 'message' && input.from === LIAR && input.message.k === 'parts') liar.asked = null
    if (input.kind === 'engine') {
      holder.collector.sign(askOf(input.text), (made) => typeof made === 'string' || output.signed.push(input.text))
      const splits = [{ split: SPLIT, commitments: [`${LIAR}-${++own.offers}`, ''] }]
      holder.onMessage(LIAR, { k: 'offer', token: own.master.token, splits, last: null })
    }
    holder.poll()
    return output
  }

  function view(): View {
    const { token } = own.master
    const asks = TEXTS.flatMap((text) =>
      liar.commitments.map((offered) => {
        const ask = askOf(text)
        const voucher = voucherOf(LIAR, { ...read(ask).request, token })
        const commitments = { [self]: offered, [LIAR]: [LIAR] }
        return [text, fromLiar({ k: 'ask', id: 0, split: SPLIT, token, ask, voucher, commitments })] as const
      }),
    )
    const disk = toJson({ recorded: own.stored, master: own.master })
    return { master: own.master, disk, asks, parts: liar.asked && partsFor(liar.asked) }
  }

  return { take, view, memory: { own, liar, holder, self, life } }
}

function partsFor({ id, ask, token, commitments }: ShareMessageOf<'ask'>): Json<Input> {
  const { request, texts } = read(ask)
  const parts = [partOf(LIAR, signersOf(commitments, 0), texts[0]!)]
  return fromLiar({ k: 'parts', id, parts, voucher: voucherOf(LIAR, { ...request, token }) })
}

function fromLiar(message: ShareMessage): Json<Input> {
  return toJson({ kind: 'message', from: LIAR, message })
}

function nothing(): Output {
  return { sent: [], leaked: [], signed: [], breaches: [] }
}
