/** Runs `NamedBlocks` of the core for one process. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import type { FetchPorts } from '@baton/shared/core/node/peers/block-fetches'
import { NamedBlocks } from '@baton/shared/core/node/peers/named-blocks'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { Host } from './host.ts'

const THAW_MS = 10

/** A frozen process answers nobody, and its timers do not fire. */
export function namedBlocksOf(host: Host, ports: Pick<FetchPorts, 'send' | 'deliver' | 'endLink'>): NamedBlocks {
  const thawed = (run: () => void) => (host.frozen ? host.after(THAW_MS, () => thawed(run)) : run())
  return new NamedBlocks({
    ...ports,
    state: () => host.state,
    hash: sha256,
    stored: (height) => host.store.block(height)?.bytes ?? null,
    now: () => host.clock.now(),
    after: (ms, run) => host.after(ms, () => thawed(run)),
    send: (to: NodeId, message: PeerMessage) => thawed(() => ports.send(to, message)),
    feed: (input) => host.feed(input),
  })
}
