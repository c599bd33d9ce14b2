import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { outvoted, type Voter } from '@baton/shared/core/membership/twin-votes'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { describe, expect, test } from 'vitest'
import { TwinWatch } from '../../../node-runtime/src/daemon/membership/twins/twin-watch.ts'
import type { Reason } from '../../../node-runtime/src/daemon/status/health.ts'
import { C1 } from '../../support/samples/fixed-network.ts'
import { startJobs, testNode } from '../../support/test-node.ts'
import { untilTrue } from '../../support/until-true.ts'
import { type Certified, certify, peersOf, startNode, type TestNode } from '../adapters/peer-links/mesh.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

/** The watch of a process of c1-a, over its real links. */
function watchOf(node: TestNode, dataFolder: string, peers: readonly TestNode[]) {
  const failures: BatonError[] = []
  const alerts: string[] = []
  const host = testNode({
    config: {
      cluster: C1,
      dataFolder,
      advertise: { peer: '192.0.2.1:7000', api: '192.0.2.1:8000' },
    },
    timing: () => TIMING_PRESETS.lan,
    fail: (error: BatonError) => void failures.push(error),
    links: () => node.links,
    alerts: { raise: ({ why }: Reason) => void alerts.push(why) },
  })
  const watch = new TwinWatch(host, { book: { peers: () => peersOf(peers) } })
  startJobs(host)
  return { watch, failures, alerts }
}

const reasonIn = (folder: string) => join(folder, 'stopped.json')

describe('[ID9] a process that starts', () => {
  test('ends when the authority refuses it, and stores the reason on disk', async () => {
    const folder = temporaryFolder()
    const { watch } = watchOf(await startNode('c1-a'), folder, [])
    watch.authority.refused('another process runs at 10.0.0.1')
    await expect(watch.admitted()).rejects.toMatchObject({ code: 'IDENTITY_IN_USE', remedy: expect.any(String) })
    expect(JSON.parse(readFileSync(reasonIn(folder), 'utf8'))).toMatchObject({
      code: 'IDENTITY_IN_USE',
      why: 'another process runs at 10.0.0.1',
    })
  })

  test('starts without the authority, unless it was refused before: then its peers must know that the other process is gone', async () => {
    const folder = temporaryFolder()
    const identity: Certified = await certify('c1-a')
    const b = await startNode('c1-b', { instance: 'b' })
    const first = await startNode('c1-a', { identity, instance: 'first' })
    first.links.setPeers(peersOf([b]))
    await untilTrue('first', () => b.links.isOpen(first.id))
    const second = await startNode('c1-a', { identity, instance: 'second' })
    const starts = (peers: readonly TestNode[]) => {
      const { watch } = watchOf(second, folder, peers)
      watch.authority.unreachable()
      return watch.admitted()
    }
    await starts([b])
    writeFileSync(reasonIn(folder), 'a file that a crash has cut')
    await expect(starts([b])).rejects.toThrow('No node in reach can tell')
    // Only now does it know its peer's address. The question itself opens no link.
    second.links.setPeers(peersOf([b]))
    await expect(starts([b])).rejects.toThrow(/c1-b refuses this process: .* runs at 127.0.0.1 at first/)
    expect(existsSync(reasonIn(folder))).toBe(true)
    await first.links.stop()
    await starts([b])
    expect(existsSync(reasonIn(folder))).toBe(false)
  })
})

describe('[ID9] a process that runs', () => {
  test('ends when at least as many refuse it as accept it', async () => {
    const folder = temporaryFolder()
    const [a, b] = [await startNode('c1-a', { instance: 'a' }), await startNode('c1-b', { instance: 'b' })]
    const { watch, failures } = watchOf(a, folder, [b])
    watch.authority.welcomed()
    await watch.admitted()
    const refusal = { reason: 'identity-in-use', by: 'them', direction: 'outbound', address: '', why: 'x' } as const
    watch.peers.refused({ ...refusal, node: b.id })
    await untilTrue('its end', () => failures.length === 1)
    expect(failures[0]).toMatchObject({ code: 'IDENTITY_IN_USE', message: 'refused by c1-b: x' })
    expect(existsSync(reasonIn(folder))).toBe(true)
  })

  test('tells its operator where its twin has connected from, and who reports it', async () => {
    const { watch, alerts } = watchOf(await startNode('c1-a'), temporaryFolder(), [])
    const refusal = { reason: 'identity-in-use', by: 'us', direction: 'inbound', address: '', why: 'x' } as const
    watch.peers.refused({ ...refusal, node: 'c2-a' as NodeId })
    expect(alerts).toEqual([])
    watch.authority.tried('10.0.0.7:7000 on host-7')
    watch.peers.tried('c1-b' as NodeId, '10.0.0.8:7000 on host-8')
    expect(alerts[0]).toContain('has connected to the control plane from 10.0.0.7:7000 on host-7')
    expect(alerts[1]).toContain('has connected to c1-b from 10.0.0.8:7000 on host-8')
  })
})

test('[ID9] a lying node cannot end a process that others accept: each other cluster has one vote, however many nodes it has', () => {
  const of = (cluster: string, ...nodes: string[]): Voter[] =>
    nodes.map((node) => ({ cluster: cluster as ClusterId, node: node as NodeId }))
  const liars = of('c2', 'c2-a', 'c2-b', 'c2-c')
  expect(outvoted(C1, [...of('c1', 'c1-b'), ...of('c3', 'c3-a')], liars)).toBe(false)
  expect(outvoted(C1, ['authority', ...of('c1', 'c1-b')], of('c1', 'c1-c'))).toBe(false)
  // All peers have a link to the other process. Only the authority accepted this one, while the first was cut off from it.
  expect(outvoted(C1, ['authority'], of('c1', 'c1-b'))).toBe(true)
  expect(outvoted(C1, [], ['authority'])).toBe(true)
  // A cluster with nodes on both sides counts as accepting the process.
  expect(outvoted(C1, of('c2', 'c2-a'), of('c2', 'c2-b'))).toBe(false)
})
