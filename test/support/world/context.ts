/** For tests that take a step of a host by hand. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeContext } from '@baton/shared/core/node/io'
import type { Host } from './host.ts'
import type { World } from './world.ts'

export function contextOf({ now, application }: World, { store }: Host): NodeContext {
  return { now, hash: sha256, log: store, chain: store, application }
}
