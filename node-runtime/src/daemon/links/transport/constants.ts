/** What both ends of a link agree on, and the limits for opening one. */
import { LIMITS } from '@baton/shared/base/limits'

/** Path of the upgrade request. */
export const LINK_PATH = '/peer'
/** RL1: the same, from a node with the higher id that only dials. */
export const REVERSE_PATH = '/peer/reverse'
/** RL1: header of a request or an answer whose sender accepts no connection of the other side. */
export const DIAL_ONLY_HEADER = 'x-baton-dial-only'
/** MB42: path of a POST with notices, from a node whose member the other side does not know. */
export const STATEMENTS_PATH = '/statements'
/** MB42: the pause between two such requests to one peer. */
export const HAND_OVER_MS = 5_000
/** EL1: fills a packet in the request for a link, and in its answer. A path that loses large packets then gives no link, in place of one that hangs. */
export const TRIAL_HEADER = 'x-baton-trial'
export const TRIAL = '0'.repeat(LIMITS.linkTrialBytes)
/** Header that tells the other side why a link was refused: one of `PEER_REFUSALS`. */
export const REFUSAL_HEADER = 'x-baton-refused'
/** MB40: header of a question about a twin, with the address statement of the asking node. */
export const ADDRESS_HEADER = 'x-baton-address'

/** From the TCP connection to the accepted upgrade: generous, because processes start together on a busy host. */
export const HANDSHAKE_MS = 5_000
/** How long a refusal or a closing frame may take to leave. */
export const FAREWELL_MS = 250

/** FL3: default time between two reports of progress. */
export const PROGRESS_MS = 50
/** A WebSocket message: a frame, and the flags of flow control. */
export const PACKET_BYTES = LIMITS.peerFrameBytes + 1

/** The first redial is immediate. Later pauses double between these limits, each ± half. */
export const REDIAL = { firstMs: 50, mostMs: 1_000 } as const
/** RL5: an attempt on one way gets this long before the next way is tried beside it. */
export const HEAD_START_MS = 300
/** RL5: a link that could move is looked at this often in the time that it may be silent. */
export const LOOKS_PER_SILENCE = 12
export const PROBE_MS = 300

/** ID9: how long this node waits for a peer that should dial it before it asks that peer about a twin, and the pause before it asks again. */
export const ASK_FIRST_MS = 2_000
export const ASK_MS = 5_000
/** ID9: default time for the earlier process to answer. */
export const ANSWER_MS = 500
