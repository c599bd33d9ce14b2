/** For the drivers: what an output of the node asks of its arbiter. */

import type { UnsignedRequest } from '../mastership/registry/node-requests.ts'
import type { NodeSend } from './io.ts'

export function unsignedRequest(
  send: Extract<NodeSend, { kind: 'confirm' | 'recovered' | 'verified' | 'masterError' }>,
): UnsignedRequest {
  switch (send.kind) {
    case 'confirm':
      return { t: 'confirm', token: send.message.token }
    case 'recovered':
      return { t: 'recovered', token: send.token, by: send.by }
    case 'verified':
      return { t: 'verified', token: send.token, height: send.height }
    case 'masterError':
      return { t: 'masterError', ...send.error }
  }
}
