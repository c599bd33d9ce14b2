/**
 * The roles that each role may change to on each input. The compiler rejects a missing cell, `invariants.ts` asserts the table after each
 * step, and a test checks all of it. A role may always stay as it is; `[]` means that it must.
 */

import type { InputName } from './inputs.ts'
import type { RoleName } from './types.ts'

type Cell = readonly RoleName[]

/** The roles that `consider` may give a node that is not master. If there is no peer to ask, the claim goes out in the same step. */
const ANY_CANDIDATE: Cell = ['follower', 'suspecting', 'preVoting', 'claiming']

/** After a grant: to this node, to another one, or a second one with the same token. */
const GRANTED: Cell = ['follower', 'suspecting', 'preVoting', 'claiming', 'master', 'frozen']

const candidate: Record<InputName, Cell> = {
  started: [],
  grantSeen: GRANTED,
  view: ANY_CANDIDATE,
  claimReply: ANY_CANDIDATE,
  linkUp: ANY_CANDIDATE,
  linkDown: ANY_CANDIDATE,
  probeResult: ANY_CANDIDATE,
  heartbeat: ANY_CANDIDATE,
  preVote: ANY_CANDIDATE,
  preVoteAnswer: ANY_CANDIDATE,
  handover: ANY_CANDIDATE,
  challenged: ANY_CANDIDATE,
  authorityUp: ANY_CANDIDATE,
  authorityDown: ANY_CANDIDATE,
  revoked: ANY_CANDIDATE,
  configured: ANY_CANDIDATE,
  sessionClosed: ANY_CANDIDATE,
  wantReport: ANY_CANDIDATE,
  heardByAuthority: ANY_CANDIDATE,
  logStatus: ANY_CANDIDATE,
  logLost: ANY_CANDIDATE,
  stalled: ANY_CANDIDATE,
  resign: ['stopped', ...ANY_CANDIDATE],
  sealed: ANY_CANDIDATE,
  resignationSigned: ANY_CANDIDATE,
  timer: ANY_CANDIDATE,
}

/** Any input may be the first after a stall (EL2), so any may start a resignation. */
const STALLED: Cell = ['resigning']

const master: Record<InputName, Cell> = {
  started: [],
  grantSeen: [...GRANTED, 'resigning', 'stopped'],
  view: STALLED,
  claimReply: STALLED,
  linkUp: STALLED,
  linkDown: STALLED,
  probeResult: STALLED,
  heartbeat: STALLED,
  preVote: STALLED,
  preVoteAnswer: STALLED,
  handover: STALLED,
  challenged: STALLED,
  authorityUp: STALLED,
  authorityDown: STALLED,
  revoked: ['follower', 'suspecting', ...STALLED],
  configured: STALLED,
  sessionClosed: STALLED,
  wantReport: STALLED,
  heardByAuthority: STALLED,
  logStatus: STALLED,
  logLost: [...ANY_CANDIDATE, 'resigning'],
  stalled: STALLED,
  resign: ['resigning', 'stopped'],
  sealed: STALLED,
  resignationSigned: STALLED,
  timer: STALLED,
}

/** Keeps its role on every input. */
const inert: Record<InputName, Cell> = {
  started: [],
  grantSeen: [],
  view: [],
  claimReply: [],
  linkUp: [],
  linkDown: [],
  probeResult: [],
  heartbeat: [],
  preVote: [],
  preVoteAnswer: [],
  handover: [],
  challenged: [],
  authorityUp: [],
  authorityDown: [],
  revoked: [],
  configured: [],
  sessionClosed: [],
  wantReport: [],
  heardByAuthority: [],
  logStatus: [],
  logLost: [],
  stalled: [],
  resign: [],
  sealed: [],
  resignationSigned: [],
  timer: [],
}

/** After a resignation that no node took up: the node claims as `own`, or has stopped. */
const GIVEN_UP: Cell = ['follower', 'suspecting', 'claiming', 'stopped']

export const TRANSITIONS: Record<RoleName, Record<InputName, Cell>> = {
  starting: { ...inert, started: ['follower', 'suspecting', 'claiming', 'master'] },
  follower: candidate,
  suspecting: candidate,
  preVoting: candidate,
  claiming: candidate,
  master,
  resigning: { ...inert, grantSeen: [...GRANTED, 'stopped'], sealed: GIVEN_UP, timer: GIVEN_UP },
  stopped: inert,
  frozen: { ...inert, resign: ['stopped'] },
}
