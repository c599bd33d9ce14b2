/** Relations between values. Each message names both sides, so that a reader sees which one to change. */

import { checkAddresses } from './check-addresses.ts'
import { checkEngine } from './check-engine.ts'
import { checkMembership } from './check-membership.ts'
import { checkPeers } from './check-peers.ts'
import { checkReplication } from './check-replication.ts'
import { checkTiming } from './check-timing.ts'
import type { KnownMembers } from './known-members.ts'
import type { PartialConfig } from './partial.ts'
import type { Problem } from './problems.ts'

/** `members` is null when genesis could not be read: relations with them are then not checked. */
export function checkRelations(config: PartialConfig, members: KnownMembers | null): Problem[] {
  return [
    ...checkTiming(config, members),
    ...checkReplication(config, members),
    ...checkAddresses(config),
    ...checkPeers(config, members),
    ...checkMembership(config, members),
    ...checkEngine(config),
  ]
}
