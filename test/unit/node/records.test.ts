/** WL1 to WL5: the write-ahead log that a cluster keeps for a program, whichever node leads. */

import { LIMITS } from '@baton/shared/base/limits'
import { holdsBarrier } from '@baton/shared/core/mastership/guard/held'
import type { NodeSend } from '@baton/shared/core/node/io'
import type { AppendPart } from '@baton/shared/core/node/log/records/types'
import { nodeStep } from '@baton/shared/core/node/machine'
import { expect, onTestFinished, test } from 'vitest'
import { describeWorld, violations } from '../../support/world/checks.ts'
import { contextOf } from '../../support/world/context.ts'
import { fenceDeadHosts } from '../../support/world/fencing.ts'
import type { Host } from '../../support/world/host.ts'
import { smallWorld } from '../../support/world/lost-disks.ts'
import { readLog } from '../../support/world/programs.ts'
import { eventsOf, killCluster, RECOVER_AFTER, recoveryEnds } from '../../support/world/recovering.ts'
import { submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import { World } from '../../support/world/world.ts'

const ANSWERED_MS = 100

function cluster(nodes: number, recordBytesKept = 1e9) {
  return programsOf(smallWorld({ clusters: 1, nodes, recordBytesKept }))
}

function lowerLimit(name: 'logHeightsKept' | 'recordLogBytes', to: number): void {
  const usual = LIMITS[name]
  Object.assign(LIMITS, { [name]: to })
  onTestFinished(() => void Object.assign(LIMITS, { [name]: usual }))
}

/** The hosts of c1, and the requests of their programs. A request returns `held`, the log, why it was refused, or `silent`. */
function programsOf(world: World) {
  const answers = new Map<number, Extract<NodeSend, { kind: 'recordsHeld' | 'recordsRefused' }>>()
  world.programs = {
    take(_, send) {
      if (send.kind === 'recordsHeld' || send.kind === 'recordsRefused') answers.set(send.request, send)
    },
  }
  onTestFinished(() => expect(violations(world)).toEqual([]))
  let requests = 0
  const answer = () => {
    world.run(ANSWERED_MS)
    return answers.get(requests)
  }
  const until = (done: () => boolean) => expect(world.run(30_000, done), describeWorld(world)).toBe(true)
  const master = world.masterOf('c1')!
  const others = world.nodesOf('c1').filter((host) => host !== master)
  const standby = others.find(({ node }) => syncSetOf(world, 'c1').includes(node))!
  return {
    world,
    answers,
    until,
    master,
    standby,
    third: others.find((host) => host !== standby)!,
    read(host: Host, writer = 'first'): string {
      host.feed({ kind: 'readRecords', request: ++requests, writer })
      const held = answer()
      return held?.kind === 'recordsHeld' ? `log ${Buffer.from(readLog(host, held)!)}` : (held?.why ?? 'silent')
    },
    write(host: Host, text: string, part: AppendPart = 'append', writer = 'first'): string {
      host.feed({ kind: 'appendRecords', request: ++requests, writer, part, bytes: Buffer.from(text) })
      const held = answer()
      return held?.kind === 'recordsHeld' ? 'held' : (held?.why ?? 'silent')
    },
    leads(host: Host): void {
      until(() => world.masterOf('c1') === host && holdsBarrier(host.state.guard))
    },
    /** Starts this host, while the sync set is off. The operator confirms that. */
    recoversOn(host: Host): void {
      world.start(host.node)
      world.run(RECOVER_AFTER)
      fenceDeadHosts(world, world.authorities.get(host.cluster)!)
      until(() => world.masterOf('c1') === host && host.state.recovery !== null)
    },
    addHeights(count: number): void {
      for (let n = 0; n < count; n++) {
        submitsUntilAcknowledged(world, 1)
        world.run(ANSWERED_MS)
      }
    },
  }
}

test('[WL1, GU2] an append is answered when the standby has it, and the next master returns it', () => {
  const { world, answers, master, standby, read, write, leads } = cluster(2)
  expect([read(master), write(master, 'a')]).toEqual(['log ', 'held'])
  world.freeze(standby.node)
  expect(write(master, 'b')).toBe('silent')
  world.thaw(standby.node)
  world.run(ANSWERED_MS)
  expect(answers.get(3)).toMatchObject({ kind: 'recordsHeld', total: 2 })
  world.kill(master.node)
  leads(standby)
  expect(read(standby)).toBe('log ab')
})

test('[WL1] a checkpoint in pieces replaces the log with its last piece, or not at all', () => {
  const { world, master, standby, read, write, leads } = cluster(2)
  read(master)
  write(master, 'a')
  write(master, 'B', 'piece')
  expect(read(master)).toBe('log a')
  write(master, 'C', 'piece')
  write(master, 'D', 'checkpoint')
  write(master, 'e')
  write(master, 'F', 'piece')
  world.kill(master.node)
  leads(standby)
  expect(read(standby)).toBe('log CDe')
})

test('[WL1, GU3] a truncation takes back a checkpoint that was not held, and compaction has kept the log before it', () => {
  const { world, until, master, standby, read, write, leads } = cluster(2, 1)
  read(master)
  write(master, 'a')
  const { head } = master.state.log.records
  world.cutEdgeAndCarriers(master.node)
  world.cut(master.node, standby.node)
  expect([write(master, 'B', 'checkpoint'), write(master, 'c')]).toEqual(['silent', 'silent'])
  leads(standby)
  world.mendEdge(master.node)
  world.mend(master.node, standby.node)
  until(() => syncSetOf(world, 'c1').includes(master.node))
  expect(eventsOf(master, 'guard-truncated')).toHaveLength(1)
  expect(master.state.log.records.head).toMatchObject({ index: head!.index, total: 1 })
  world.kill(standby.node)
  leads(master)
  expect(read(master)).toBe('log a')
})

test('[WL2] only the program that has read last may append, and only on the master', () => {
  const { master, standby, read, write } = cluster(2)
  expect([write(master, 'a'), read(standby), write(standby, 'a')]).toEqual(['fenced', 'not-master', 'not-master'])
  expect([read(master), write(master, 'b'), read(master, 'second')]).toEqual(['log ', 'held', 'log b'])
  expect([write(master, 'c'), write(master, 'C', 'checkpoint')]).toEqual(['fenced', 'fenced'])
  expect([write(master, 'd', 'append', 'second'), read(master)]).toEqual(['held', 'log bd'])
})

test('[WL2] a replaced master answers nothing, and its program stays fenced when it leads again', () => {
  const { world, until, master, standby, read, write, leads } = cluster(2)
  read(master)
  world.cutEdgeAndCarriers(master.node)
  world.freeze(master.node)
  world.cut(master.node, standby.node)
  leads(standby)
  world.thaw(master.node)
  for (const answer of [write(master, 'a'), read(master)]) expect(['silent', 'not-master']).toContain(answer)
  world.mendEdge(master.node)
  world.mend(master.node, standby.node)
  until(() => syncSetOf(world, 'c1').includes(master.node))
  world.kill(standby.node)
  leads(master)
  expect([write(master, 'b'), read(master)]).toEqual(['fenced', 'log '])
})

test('[WL3, GU6] the master copies an old series, so that a log without checkpoints is compacted and a new node gets it', () => {
  lowerLimit('logHeightsKept', 8)
  const { world, until, master, standby, read, write, leads, addHeights } = cluster(2)
  read(master)
  write(master, 'a')
  const { index } = master.state.guard.last
  world.kill(standby.node)
  world.wipe(standby.node)
  addHeights(4 * LIMITS.logHeightsKept)
  expect(master.state.guard.base.index).toBeGreaterThan(index)
  expect(write(master, 'b')).toBe('held')
  world.start(standby.node)
  until(() => standby.state.log.resync === null && syncSetOf(world, 'c1').includes(standby.node))
  world.run(500)
  world.kill(master.node)
  leads(standby)
  expect(read(standby)).toBe('log ab')
})

test('[WL4] a recovering master answers no read until it has all logs, and then returns the latest records', () => {
  const { world, master, standby, third, read, write, recoversOn } = cluster(3)
  read(master)
  write(master, 'a')
  world.kill(third.node)
  write(master, 'b')
  for (const { node } of [master, standby]) world.kill(node)
  recoversOn(third)
  world.start(standby.node)
  world.run(3 * RECOVER_AFTER)
  expect([read(third), world.watch.fallbacks]).toEqual(['lost', 0])
  world.start(master.node)
  recoveryEnds(world, third)
  expect(read(third)).toBe('log ab')
})

test('[WL4] a write that a read has excluded does not return with the log of its old master', () => {
  const { world, master, standby, third, read, write, leads, recoversOn } = cluster(3)
  read(master)
  write(master, 'a')
  for (const { node } of [standby, third]) world.cut(master.node, node)
  expect(write(master, 'b')).toBe('silent')
  world.kill(master.node)
  world.kill(third.node)
  leads(standby)
  expect(read(standby)).toBe('log a')
  world.kill(standby.node)
  for (const { node } of [standby, third]) world.mend(master.node, node)
  recoversOn(master)
  world.start(standby.node)
  recoveryEnds(world, master)
  expect(read(master)).toBe('log a')
})

test('[WL4] a follower that has compacted a part of the series begins its log anew', () => {
  const { world, master, standby, read, write } = cluster(2)
  const before = master.state.guard.last
  read(master)
  const first = master.state.guard.last
  write(master, 'a')
  const answerTo = (base: typeof first) => {
    const message = { t: 'attach', token: master.state.guard.token, base, tail: [], height: master.disk.tip } as const
    const { events } = nodeStep(master.state, { kind: 'peer', from: standby.node, message }, contextOf(world, master))
    return events.map(({ kind }) => kind)
  }
  expect(answerTo(before)).toContain('guard-attached')
  expect(answerTo(first)).toContain('guard-behind')
})

test('[WL5] an append beyond the limit of the log is refused and stores nothing, but a checkpoint is taken', () => {
  const { master, read, write } = cluster(2)
  lowerLimit('recordLogBytes', 3)
  read(master)
  expect(write(master, 'ab')).toBe('held')
  const { head } = master.state.log.records
  expect(write(master, 'cd')).toBe('full')
  expect(master.state.log.records.head).toEqual(head)
  expect([write(master, 'e'), write(master, 'f'), read(master)]).toEqual(['held', 'full', 'log abe'])
  expect([write(master, 'GH', 'checkpoint'), write(master, 'i'), read(master)]).toEqual(['held', 'held', 'log GHi'])
})

test('[WL5, GU6] checkpoints free the log without a new height', () => {
  const { master, standby, read, write } = cluster(2, 1)
  read(master)
  write(master, 'a')
  const [{ index }, { tip }] = [master.state.guard.last, master.disk]
  write(master, 'B', 'checkpoint')
  for (const text of 'cd') write(master, text)
  for (const { disk } of [master, standby]) expect([disk.base.index, disk.tip]).toEqual([index, tip])
  expect(read(master)).toBe('log Bcd')
})

test('[WL5] a master is promoted when checkpoints have compacted its log before the first block', () => {
  const world = new World({ clusters: 2, nodes: 2, recordBytesKept: 1 })
  killCluster(world, 'c2')
  expect(world.run(10_000, () => syncSetOf(world, 'c1').length === 2)).toBe(true)
  const { master, standby, read, write, leads } = programsOf(world)
  read(master)
  write(master, 'A', 'checkpoint')
  for (const text of 'bc') write(master, text)
  expect([standby.disk.base.index > 0, standby.disk.tip]).toEqual([true, 0])
  world.run(500)
  world.kill(master.node)
  leads(standby)
  expect(read(standby)).toBe('log Abc')
})
