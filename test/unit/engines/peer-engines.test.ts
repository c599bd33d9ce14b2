import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId, Instant, NodeId } from '@baton/shared/base/ids'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { expect, onTestFinished, test } from 'vitest'
import { missingEngine } from '../../../node-runtime/src/daemon/engines/engine.ts'
import { EngineNodes } from '../../../node-runtime/src/daemon/engines/engine-nodes.ts'
import { PeerEngines } from '../../../node-runtime/src/daemon/engines/peer-engines.ts'

const [A, B, FOREIGN] = ['a', 'b', 'foreign'] as [NodeId, NodeId, NodeId]
const READY = { kind: 'exec', problem: null, chain: null }
const MISSING = { kind: 'missing', problem: 'none', chain: null }

/** A node without an engine. */
function node() {
  const folder = mkdtempSync(join(tmpdir(), 'baton-engines-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const world = { now: 0, left: [] as NodeId[], refused: [] as string[], stuck: null as string | null }
  const open = () =>
    new EngineNodes(folder, (why) => {
      world.stuck = why
    })
  const nodes = open()
  const link = (name: NodeId) => ({ node: name, cluster: name === FOREIGN ? 'c2' : 'c1' })
  const peers = new PeerEngines({
    cluster: 'c1' as ClusterId,
    linked: () => [A, B, FOREIGN].map(link) as LinkedPeer[],
    send: () => {},
    own: () => undefined,
    heard: (from, hasEngine) => nodes.heard(from, hasEngine, (other) => world.left.includes(other)),
    refused: (_, code) => world.refused.push(code),
    now: () => world.now as Instant,
  })
  const hears = (from: NodeId, report: object | string) =>
    peers.onPeer(from, { t: 'engineReport', report: typeof report === 'string' ? report : JSON.stringify(report) })
  return { world, peers, hears, nodes, folder, afterRestart: () => missingEngine(open()).behind() }
}

test('[SG7] a node without the engine knows of it after a restart, until each node has dropped it', () => {
  const { hears, afterRestart } = node()
  hears(A, '')
  expect(afterRestart()).toBeNull()
  hears(A, READY)
  hears(B, { ...READY, problem: 'it is behind' })
  expect(afterRestart()).toContain('no [engine], unlike that of a, b.')
  hears(A, MISSING)
  expect(afterRestart()).toContain('unlike that of b.')
  hears(B, '')
  expect(afterRestart()).toBeNull()
})

test('[SG7, HI1] a list that cannot be written holds, is reported and is written later; one that cannot be read is not taken for empty', () => {
  const { world, hears, nodes, folder, afterRestart } = node()
  const inTheWay = join(folder, 'engine-nodes.txt')
  mkdirSync(join(inTheWay, 'full'), { recursive: true })
  hears(A, READY)
  expect([nodes.names, world.stuck]).toEqual([[A], expect.stringContaining('engine-nodes.txt cannot be written')])
  expect(afterRestart).toThrow('engine-nodes.txt cannot be read: it is a folder')
  rmSync(inTheWay, { recursive: true })
  hears(A, READY)
  expect([world.stuck, afterRestart()]).toEqual([null, expect.stringContaining('unlike that of a.')])
})

test('[SG7] a node that has left is forgotten only when another one has the engine', () => {
  const { world, hears, afterRestart } = node()
  hears(A, READY)
  world.left.push(A)
  hears(B, MISSING)
  expect(afterRestart()).toContain('unlike that of a.')
  hears(B, READY)
  expect(afterRestart()).toContain('unlike that of b.')
})

test('[SG7] another cluster, or a report that cannot be read, changes nothing', () => {
  const { world, hears, afterRestart } = node()
  hears(FOREIGN, READY)
  hears(A, '{')
  hears(A, { problem: 7 })
  expect(world.refused).toEqual(['PEER_UNEXPECTED', 'PEER_MALFORMED', 'PEER_MALFORMED'])
  expect(afterRestart()).toBeNull()
})

test('[SG8] the report of a node that has fallen silent does not count', () => {
  const { world, peers, hears } = node()
  hears(A, READY)
  world.now += 3_000
  hears(B, READY)
  world.now += 3_000
  expect(peers.reports()).toEqual([{ node: B, ...READY }])
})
