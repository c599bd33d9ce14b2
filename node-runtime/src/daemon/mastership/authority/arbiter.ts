/** What a node asks of the arbiter of its cluster: the authority, or the arbiter nodes (MJ1). */

import type { UnsignedRequest } from '@baton/shared/core/mastership/registry/node-requests'
import type { NodeSend } from '@baton/shared/core/node/io'
import type { Claim, Reshape } from '@baton/shared/formats/statements/types'

/** Answers come back as inputs of the node. No call rejects. */
export interface Arbiter {
  /** EL5: the node has stored the challenge, or does not have to. */
  answerChallenge(challenge: string): void
  /** RG3. */
  report(report: Extract<NodeSend, { readonly kind: 'report' }>['message']): void
  /** RG13. Only the authority asks for it. */
  show?(shown: Extract<NodeSend, { readonly kind: 'shown' }>['message']): void
  claim(request: number, claim: Claim): Promise<void>
  reshape(reshape: Reshape): Promise<void>
  /** RG7, RC3, RG9, EL8. */
  request(request: UnsignedRequest): Promise<void>
}
