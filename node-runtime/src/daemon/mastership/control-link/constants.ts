/** Limits of the control link. The defaults of HTTP are too slow for high availability. */
import { LIMITS } from '@baton/shared/base/limits'

/** From the TCP connection to `welcome`. */
export const HANDSHAKE_MS = 5_000
/** The limit doubles up to this while the control plane takes connections, and does not welcome them in time. */
export const HANDSHAKE_MS_MAX = 20_000
/** From sending a request to its answer, in a session or over HTTP. */
export const REQUEST_MS = 2_000
/** Default: a session that answers nothing for this long is dropped. */
export const SESSION_UNANSWERED_MS = 3_000
/** Pauses between sessions. They double between these limits, each ± half, because a deploy drops the sessions of all nodes at once. */
export const RECONNECT = { firstMs: 50, mostMs: 2_000 } as const
/** CP11: so many sessions in a row may fail with a reset or an overload before that is reported like a refusal. */
export const OUTAGE_ATTEMPTS = 5
/** Pauses between unanswered requests over HTTP. They double between these limits, each ± half. */
export const ASK_AGAIN = { firstMs: 250, mostMs: 3_000 } as const
/** Bytes queued on a session before it is dropped. */
export const QUEUE_BYTES = 4 * LIMITS.controlFrameBytes
/** Reports whose answer is awaited. */
export const REPORTS_AWAITED = 64
/** How long a closing frame may take to leave. */
export const FAREWELL_MS = 250
