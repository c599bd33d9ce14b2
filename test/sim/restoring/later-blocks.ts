/** RT11: the daemon's `LaterBlocks`. A node whose chain has stalled takes blocks from its archive, and a recovering master from any peer. */
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { NO_TOKEN } from '@baton/shared/core/mastership/election/known'
import { judgeBlocks } from '@baton/shared/core/node/inbox/verdicts'
import { blockOf } from '../../support/world/decoded.ts'
import type { Host } from '../../support/world/host.ts'
import { openCredential } from '../../support/world/statements.ts'
import type { World } from '../../support/world/world.ts'

const STALLED_MS = 3_000
const LOOK_MS = 250

/** Ends with the process. */
export function playLaterBlocks(world: World, host: Host): void {
  const { archive, cluster } = host
  if (archive !== null && archive.tip > host.disk.tip) {
    const credentials = [...archive.blocks.values()].flatMap(({ bytes }) => blockOf(bytes).credentials)
    const grants = credentials.map((credential) => openCredential(credential)!.grant)
    const { generation, epoch } = grants.findLast((grant) => grant.cluster === cluster) ?? NO_TOKEN
    host.feed({ kind: 'inFolders', end: { height: archive.tip, named: { generation, epoch } } })
  }
  let moved = { tip: host.disk.tip, at: world.now }
  let askedUpTo = 0
  const look = () => {
    host.after(LOOK_MS, look)
    const { tip } = host.disk
    if (tip > Math.max(moved.tip, askedUpTo)) moved = { tip, at: world.now }
    if (world.now - moved.at < STALLED_MS) return
    const [from, to] = [(tip + 1) as Height, (tip + LIMITS.blockRange) as Height]
    const blocks = [...(archive?.blocks ?? [])]
      .filter(([height]) => height >= from && height <= to)
      .map(([, { bytes, certificate }]) => ({ block: bytes, certificate }))
    const peer = [...world.hosts.values()].find((one) => world.flows(host, one) && one.disk.tip > tip)
    if (blocks.length > 0) {
      const message = { t: 'blocks', request: 0, height: 0, blocks } as const
      const { inputs } = world.inboxes.verifyAtOnce(host, judgeBlocks(world.inboxes.context(host), host.node, message))
      for (const input of inputs) host.feed(input)
      askedUpTo = tip + blocks.length
    } else if (host.state.recovery !== null && peer !== undefined) {
      world.inject(host, peer.node, { t: 'getBlocks', request: 0, from, to })
      askedUpTo = peer.disk.tip
    }
  }
  look()
}
