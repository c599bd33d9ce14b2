/** RG2: a returning master reads the logs of its required set before it leads. GU3: a follower never lets held entries be cut. */

import type { LogIndex, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { awaited } from '@baton/shared/core/mastership/guard/returning'
import { describe, expect, test } from 'vitest'
import { type MemoryDisk, MemoryStore } from '../../support/memory-store.ts'
import { A, B, C, GuardBench, led, required, token } from './bench.ts'

/** A leads B, writes a log of ten entries, and comes back with the disk that it had after three. */
function putBack(bench = led(new GuardBench([A, B, C]), [A, B], [B])): GuardBench {
  bench.append(A, 3)
  bench.pump()
  const copy = bench.place(A).disk.copy()
  bench.append(A, 7)
  bench.pump()
  // Tells the standby that these entries are held.
  bench.append(A)
  bench.pump()
  restartOn(bench, copy)
  return bench
}

function restartOn(bench: GuardBench, copy: MemoryDisk): void {
  const place = bench.place(A)
  bench.crash(A, 1)
  Object.assign(place.disk, copy.copy())
  place.store = new MemoryStore(place.disk)
  bench.crash(A, 1)
}

function comesBack(bench: GuardBench): void {
  bench.step(A, { kind: 'return', required: bench.place(A).disk.required! })
}

/** The nodes that the master still waits for after it has met `peer`. */
function awaitedAfterMeeting(bench: GuardBench, peer: NodeId): readonly NodeId[] {
  bench.link(A, peer)
  bench.pump()
  return awaited(bench.state(A))
}

/** A goes on alone under `epoch`, compacts all that it writes, and returns with B in its required set. */
function returnsAfterWriting(bench: GuardBench, epoch: number, entries: number): void {
  bench.unlink(A, B)
  bench.step(A, { kind: 'seal' })
  bench.lead(A, epoch, [A])
  bench.append(A, entries)
  bench.step(A, { kind: 'compact', upTo: bench.state(A).last.index })
  bench.crash(A, epoch)
  bench.step(A, { kind: 'return', required: required(4, 40, [A, B]) })
}

describe('a returning master', () => {
  test('[RG2] takes over the additional entries of its standby, and only then leads', () => {
    const bench = putBack()
    expect(bench.log(A).length).toBeLessThan(bench.log(B).length)
    comesBack(bench)
    expect(bench.state(A).role.kind).toBe('returning')
    bench.link(A, B)
    bench.pump()
    expect(bench.log(A)).toEqual(bench.log(B))
    bench.resume(A)
    bench.pump()
    // The standby follows at once, and everything that both have is held.
    expect(bench.role(A).held).toBe(bench.state(A).last.index)
    expect(bench.log(A)).toEqual(bench.log(B))
  })

  test('[RG2 GU3] keeps its log, and goes on waiting, when the old disk of its standby ends in other entries of an earlier epoch', () => {
    const bench = led(new GuardBench([A, B, C]), [A, B], [B])
    bench.append(A, 3)
    bench.pump()
    bench.crash(B, 1)
    bench.append(A, 5)
    bench.step(B, { kind: 'return', required: required(2, 40, [B]) })
    bench.resume(B)
    const kept = bench.log(B)
    bench.crash(B, 2)
    bench.step(B, { kind: 'return', required: required(2, 41, [B, A]) })
    bench.crash(A, 1)
    bench.follow(A, 2, B)
    bench.link(A, B)
    bench.pump()
    expect(awaited(bench.state(B))).toEqual([A])
    expect(bench.log(A).length).toBeGreaterThan(kept.length)
    expect(bench.log(B)).toEqual(kept)
  })

  test('[RG2] writes nothing and does not request to remove a silent node', () => {
    const bench = putBack()
    comesBack(bench)
    bench.wait(5_000)
    bench.step(A, { kind: 'timer' })
    expect(bench.take(A, 'reshape')).toEqual([])
    expect(bench.step(A, { kind: 'append', entryKind: 'vote', body: new Uint8Array() }).rejected?.code).toBe(
      'NOT_MASTER',
    )
  })

  test('[RG2 GU6] takes over a longer log that begins before its own, when both have compacted their barrier', () => {
    const bench = led(new GuardBench([A, B, C]), [A, B], [B])
    bench.append(A, 2 * LIMITS.appendEntries)
    bench.pump()
    bench.append(A, 2)
    bench.pump()
    bench.step(B, { kind: 'compact', upTo: 2 as LogIndex })
    bench.step(A, { kind: 'compact', upTo: (2 * LIMITS.appendEntries) as LogIndex })
    // This one reaches the standby, but not the disk of the master.
    bench.append(A, 1, false)
    bench.deliver()
    bench.crash(A, 1)
    expect(bench.state(B).last.index).toBe(bench.state(A).last.index + 1)
    comesBack(bench)
    bench.link(A, B)
    bench.pump()
    expect(awaited(bench.state(A))).toEqual([])
    expect(bench.state(A).last).toEqual(bench.state(B).last)
  })

  test('[RG2] has read a log that ends in its own, and sends the rest when it leads', () => {
    const bench = led(new GuardBench(), [A, B], [B])
    bench.crash(B, 1)
    bench.append(A, 2)
    bench.crash(A, 1)
    comesBack(bench)
    bench.follow(B, 1, A)
    expect(awaitedAfterMeeting(bench, B)).toEqual([])
    bench.resume(A)
    bench.step(B, { kind: 'timer' })
    bench.pump()
    expect(bench.log(B)).toEqual(bench.log(A))
  })

  test.each([
    ['shorter', 20],
    ['longer', 2],
  ])('[RG2 GU3] neither counts nor takes a %s log that differs from its own', (_, entries) => {
    const bench = putBack()
    bench.step(A, { kind: 'return', required: required(1, 11, [A]) })
    bench.resume(A)
    bench.append(A, entries)
    bench.crash(A, 1)
    const logs = [bench.log(A), bench.log(B)]
    bench.step(A, { kind: 'return', required: required(1, 12, [A, B]) })
    expect(awaitedAfterMeeting(bench, B)).toEqual([B])
    expect([bench.log(A), bench.log(B)]).toEqual(logs)
  })

  test('[RG2 GU3] does not cut what one node has shown for the different entries of another', () => {
    const bench = led(new GuardBench(), [A, B, C])
    const copy = bench.place(A).disk.copy()
    bench.unlink(A, C)
    bench.append(A, 2)
    bench.pump()
    bench.unlink(A, B)
    restartOn(bench, copy)
    bench.resume(A)
    bench.link(A, C)
    bench.append(A, 4)
    bench.pump()
    restartOn(bench, copy)
    comesBack(bench)
    // Both are asked for what follows the same entry.
    bench.link(A, B)
    expect(awaitedAfterMeeting(bench, C)).toEqual([C])
    expect(bench.log(A)).toEqual(bench.log(B))
  })

  test('[RG2] does not count a longer log that is compacted beyond the end of its own', () => {
    const bench = putBack()
    bench.step(B, { kind: 'compact', upTo: bench.state(B).last.index })
    comesBack(bench)
    expect(awaitedAfterMeeting(bench, B)).toEqual([B])
  })

  test('[RG2 GU6] has read an older log that ends in the part that it has compacted', () => {
    const bench = led(new GuardBench(), [A, B], [B])
    returnsAfterWriting(bench, 2, 5)
    bench.follow(B, 4, A)
    expect(awaitedAfterMeeting(bench, B)).toEqual([])
  })

  test('[RG2 RC2] does not count a log that ends in that part under a higher token', () => {
    const bench = led(new GuardBench(), [A, B], [B])
    returnsAfterWriting(bench, 2, 5)
    bench.lead(B, 3, [B])
    bench.follow(B, 4, A)
    expect(bench.state(B).last.index).toBeLessThan(bench.state(A).base.index)
    expect(awaitedAfterMeeting(bench, B)).toEqual([B])
  })

  test('[RG2] reads a longer log outside its required set, but only after the required ones', () => {
    const bench = putBack()
    const log = bench.log(A)
    bench.step(A, { kind: 'return', required: required(2, 40, [A, C]) })
    bench.follow(B, 2, A)
    expect(awaitedAfterMeeting(bench, B)).toEqual([C])
    expect(bench.log(A)).toEqual(log)
    bench.step(A, { kind: 'return', required: required(2, 40, [A]) })
    expect(awaitedAfterMeeting(bench, B)).toEqual([])
    expect(bench.log(A)).toEqual(bench.log(B))
    expect(bench.log(A).length).toBeGreaterThan(log.length)
  })
})

describe('a master that has resumed with every node', () => {
  const EVERY_NODE = { ...required(1, 10, [A, B, C]), everyNode: true } as const

  function resumed(): GuardBench {
    const bench = led()
    bench.crash(A, 1)
    bench.step(A, { kind: 'return', required: EVERY_NODE })
    expect(awaitedAfterMeeting(bench, B)).toEqual([C])
    expect(awaitedAfterMeeting(bench, C)).toEqual([])
    bench.step(A, { kind: 'lead', required: EVERY_NODE, nonce: 'again' })
    bench.pump()
    return bench
  }

  test('[RG2] leaves the required set on its disk as it was', () => {
    expect(resumed().place(A).disk.required).toEqual(required(1, 10, [A, B]))
  })

  test('[RG2 RG4] holds nothing without one of them, and requests no other sync set, whatever the registry shows', () => {
    const bench = resumed()
    const held = bench.state(A).last.index
    expect(bench.role(A).held).toBe(held)
    bench.step(A, { kind: 'dead', peer: C })
    bench.append(A)
    bench.pump()
    bench.wait(5_000)
    bench.step(A, { kind: 'timer' })
    bench.registry(A, 1, 11, [A, B])
    expect(bench.take(A, 'reshape')).toEqual([])
    expect(bench.role(A).held).toBe(held)
  })
})

describe('a standby whose master has lost what is held', () => {
  /** A program without these checks continues from the old disk. */
  function contradicted(): GuardBench {
    const bench = putBack()
    bench.resume(A)
    bench.link(A, B)
    bench.pump()
    return bench
  }

  test('[GU3] keeps its log and acknowledges nothing', () => {
    const bench = putBack()
    const log = bench.log(B)
    bench.resume(A)
    bench.link(A, B)
    bench.pump()
    expect(bench.log(B)).toEqual(log)
    expect(bench.state(B).role).toMatchObject({ kind: 'following', contradicted: true })
    expect(bench.role(A).held).toBeLessThan(bench.state(A).last.index)
  })

  test('[GU3] gives way when the registry has recorded that the master continues without it', () => {
    const bench = contradicted()
    bench.wait(600)
    bench.step(A, { kind: 'timer' })
    expect(bench.take(A, 'reshape')).toMatchObject([{ syncSet: [A] }])
    bench.registry(A, 1, 40, [A])
    bench.step(B, { kind: 'excused' })
    bench.pump()
    expect(bench.log(B)).toEqual(bench.log(A))
  })

  test('[GU3] checks again with the next process of its master', () => {
    const bench = contradicted()
    bench.crash(A, 1)
    comesBack(bench)
    bench.link(A, B)
    expect(bench.state(B).role).not.toHaveProperty('contradicted')
    expect(bench.state(B).token).toEqual(token(1))
  })
})
