/** What a node asks of the arbiter of its cluster: the authority, or the arbiter nodes (MJ1). */

import type { Height, NodeId, Token } from '@baton/shared/base/ids'
import type { RecoveredBy } from '@baton/shared/core/mastership/registry/messages'
import type { NodeSend } from '@baton/shared/core/node/io'
import type { Claim, Reshape } from '@baton/shared/formats/statements/types'

/** Answers come back as inputs of the node. No call rejects. */
export interface Arbiter {
  /** EL5: the node has stored the challenge, or does not have to. */
  answerChallenge(challenge: string): void
  /** RG3. */
  report(report: Extract<NodeSend, { readonly kind: 'report' }>['message']): void
  claim(request: number, claim: Claim): Promise<void>
  reshape(reshape: Reshape): Promise<void>
  /** RG7. */
  confirm(token: Token): Promise<void>
  /** RC3. */
  recovered(token: Token, by: RecoveredBy): Promise<void>
  /** RG9. */
  verified(token: Token, height: Height): Promise<void>
  /** EL8: as master, asks to be replaced by `to` while it continues. */
  switchover(asked: AskedSwitchover): Promise<void>
}

export interface AskedSwitchover {
  readonly token: Token
  /** Random: a repeat changes nothing. */
  readonly id: string
  readonly to: NodeId
  readonly why: string
}
