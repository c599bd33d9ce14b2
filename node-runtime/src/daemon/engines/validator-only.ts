import type { NodeState } from '@baton/shared/core/node/state'
import { membersNow } from '@baton/shared/core/node/voters'

/**
 * SG10: whether the network exists only for one validator, as that of `baton cometbft init` does. Baton's own chain then only serves the log, and no
 * operator is told about it.
 */
export function isValidatorOnly(state: NodeState): boolean {
  return state.config.signs === true && membersNow(state).length === 1
}
