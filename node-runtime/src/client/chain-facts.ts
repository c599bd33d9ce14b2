/** What a client must know of a chain to sign for it, and which format of transactions follows from it. */

import { assert } from '@baton/shared/base/assert'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, NetworkId, PublicKey } from '@baton/shared/base/ids'
import { listOf } from '@baton/shared/base/json-text'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import { needsLaterRules } from '@baton/shared/core/chain/transactions/later-rules'
import type { Action, AnyTransaction } from '@baton/shared/core/chain/types'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { MemberAction } from '@baton/shared/formats/members/change'
import * as z from 'zod'
import type { NodeStatus } from '../api/node-service.ts'
import { type AnyAction, fitsFormat1, needsFormat1, sealsIn } from './action.ts'
import { freshNonce } from './sign.ts'

export interface ChainFacts {
  readonly network: NetworkId
  readonly genesis: Hash
  /** The version of the ledger rules in force. */
  readonly rules: number
  readonly height: Height
  /** Missing: the node knows none. */
  readonly continuations?: NodeStatus['continuations']
}

export interface SignOptions {
  /** The idempotency key: the ledger executes a payer's reference once, from any client. Needs version 3 of the ledger rules. */
  readonly reference?: string
  /** The same actions with the same nonce and the same `until` are the same transaction, which executes only once. Default: random. */
  readonly nonce?: string
  /** The last height at which the transaction can be executed. Default: 10,000 above the height of the network. */
  readonly until?: number
}

/** Far above the blocks that the network makes while a client tries, and a tenth of what the rules allow. */
export const HEIGHTS_AHEAD = 10_000

const continuationsSchema = listOf(z.object({ height: z.int(), time: z.int() }))

/** @param known a node could otherwise make its client sign for another network */
export function factsOf(status: NodeStatus, known: Genesis | null = null): ChainFacts {
  const { rules, height } = status
  const network = known?.network ?? status.network
  const continuations = continuationsSchema.safeParse(status.continuations).data
  return {
    network,
    genesis: known === null ? status.genesis : genesisHash(sha256, known),
    rules: rules.version,
    height,
    ...(continuations && { continuations }),
  }
}

/** The format of a transaction with these actions: 2 wherever the network knows it. Fails with BAD_REQUEST. */
function formatFor(
  { rules }: Pick<ChainFacts, 'rules'>,
  actions: readonly (AnyAction | MemberAction)[],
): Result<1 | 2> {
  if (needsFormat1(actions)) {
    if (actions.length === 1) return success(1)
    return failure('BAD_REQUEST', 'a transfer or mint must be the only action of its transaction: use pay or issue')
  }
  const early = needsLaterRules(actions, Math.max(2, rules))
  if (early !== null) {
    const why = `the network has version ${rules} of the ledger rules, and ${early.name} needs version ${early.since}`
    return failure('BAD_REQUEST', why)
  }
  if (rules >= 2) return success(2)
  if (fitsFormat1(actions)) return success(1)
  const what = actions.length === 1 ? `the action ${actions[0]!.kind}` : 'a transaction with several actions'
  return failure('BAD_REQUEST', `the network has version 1 of the ledger rules, and ${what} needs version 2`)
}

/** @throws BatonError BAD_REQUEST when the network does not know such a transaction */
export function transactionFor(
  facts: ChainFacts,
  sender: PublicKey,
  actions: readonly (AnyAction | MemberAction)[],
  { nonce = freshNonce(), until = facts.height + HEIGHTS_AHEAD }: SignOptions = {},
): AnyTransaction {
  assert(sealsIn(actions).length === 0, 'a text is sealed before it is signed')
  const { network, genesis } = facts
  const format = formatFor(facts, actions)
  if (!format.ok) throw new BatonError(format.code, format.why, { remedy: NEEDS_VOTES })
  if (format.value === 1) return { network, sender, nonce, action: actions[0] as Action }
  return { network, genesis, sender, nonce, until: until as Height, actions: actions as readonly BundleAction[] }
}

const NEEDS_VOTES = 'see `baton rules` for how the members agree on a new version'
