/** The state that a node keeps beside that of its election. */
export interface MastershipState {
  /** SG4: the foreign engine of this node is in step with its chain. True without such an engine. */
  readonly engineReady: boolean
  /** SG9: the chain of that engine goes on without the votes of this cluster. */
  readonly chainGoesOn?: boolean
  /** SG9: an operator has said on this host that no other signer runs. */
  readonly isConfirmed?: boolean
}
