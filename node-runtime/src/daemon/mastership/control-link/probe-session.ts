/** RG14: a probe that takes the way of a session. A proxy may pass plain requests and no WebSocket, and a name may have moved to another registry. */

import { once } from 'node:events'
import { PROBE_HEADER, type Probed } from '@baton/shared/wire/control'
import type { ControlLink } from '@baton/shared/wire/control-link'
import { failureOf } from '../../../platform/http/http-exchange.ts'
import { USER_AGENT } from '../../../platform/program/version.ts'
import { jsonIn } from '../../../platform/text/json-in.ts'
import { HANDSHAKE_MS_MAX } from './constants.ts'
import type { Risk } from './risk.ts'
import { controlSocket } from './session.ts'

const MOVED =
  'the address of the control plane leads to another registry than the session of this node, so a node that restarts cannot take over: stop one of the two control planes'

/** Never rejects. */
export async function probeSession({ url, challenge }: NonNullable<ControlLink['session']>): Promise<readonly Risk[]> {
  const signal = AbortSignal.timeout(HANDSHAKE_MS_MAX)
  const socket = controlSocket(url, { headers: { ...USER_AGENT, [PROBE_HEADER]: challenge } })
  socket.on('error', () => undefined).once('close', () => socket.emit('error', new Error('it was closed')))
  try {
    const [frame] = await once(socket, 'message', { signal })
    return (jsonIn(String(frame)) as Partial<Probed> | null)?.hasSession === false
      ? [{ what: 'registry', why: MOVED }]
      : []
  } catch (error) {
    const why = signal.aborted ? `no answer within ${HANDSHAKE_MS_MAX} ms` : failureOf(error)
    return [
      {
        what: 'connection',
        why: `a new session with the control plane fails: ${why}. Check that each proxy passes WebSockets`,
      },
    ]
  } finally {
    socket.terminate()
  }
}
