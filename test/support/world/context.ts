/** For tests that take a step of a host by hand. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { UnixMs } from '@baton/shared/base/ids'
import type { NodeContext } from '@baton/shared/core/node/io'
import type { Host } from './host.ts'
import type { World } from './world.ts'

export function contextOf({ now, application }: World, { store, clock }: Host): NodeContext {
  return { now, wallClock: clock.wall() as UnixMs, hash: sha256, log: store, chain: store, application }
}
