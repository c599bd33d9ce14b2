/**
 * Formats of older peer protocol versions where they differ from the present ones (PV2); `null` when the version lacks
 * the message. Remove a row when its version is not supported any more.
 */

import { readForwarded } from '../formats/messages.ts'
import type { PeerMessage } from '../formats/peer-messages.ts'
import {
  BARE_HEARTBEAT,
  BARE_KEEPING,
  BARE_PROPOSAL,
  type PeerFormats,
  submitResultWith,
} from './peer-messages-codec.ts'

export const PEER_MESSAGES_BEFORE: { readonly [version: number]: FormatsBefore } = {
  9: {
    submitResult: submitResultWith(
      (why, { height }) => [height === undefined ? why : `${why} (at height ${height})`],
      readForwarded,
    ),
    copy: null,
    blockAt: null,
    ackTimes: null,
    voteAsked: null,
    named: null,
    wantBody: null,
    body: null,
    proposal: BARE_PROPOSAL,
    keeping: BARE_KEEPING,
  },
  8: { stops: null, votesSeen: null, delivery: null, faults: null },
  7: {
    fitness: null,
    speed: null,
    room: null,
    shares: null,
    keeping: null,
    canStop: null,
    canStopReply: null,
    noTurn: null,
  },
  6: {
    addresses: null,
    delayed: null,
    members: null,
    attendance: null,
    engineReport: null,
    heartbeat: BARE_HEARTBEAT,
    wantHeight: {
      number: 13,
      write: (m) => [m.height, m.round],
      read: (f) => ({ t: 'wantHeight', height: f.count(), round: f.count(), has: [], relay: true }),
    },
  },
  5: {
    showLog: null,
    logShown: null,
    wantActs: null,
    acts: null,
    wantState: null,
    statePage: null,
    wantEngineKey: null,
    engineKey: null,
  },
}

/** Older formats of one version; `null` when it lacks the message. */
export type FormatsBefore = { readonly [T in PeerMessage['t']]?: PeerFormats[T] | null }
