/** RG2: a returning master reads the logs of its required set before it leads. GU3: a follower never lets held entries be cut. */
import { hasSeenLogs } from '@baton/shared/core/guard/returning'
import type { LogIndex, Version } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import { describe, expect, test } from 'vitest'
import { MemoryStore } from '../../support/memory-store.ts'
import { A, B, C, GuardBench, led, required, token } from './bench.ts'

/** A leads B, writes a log of ten entries, and comes back with the disk that it had after three. */
function putBack(bench = led(new GuardBench([A, B, C]), [A, B], [B])): GuardBench {
  bench.append(A, 3)
  bench.pump()
  const place = bench.place(A)
  const copy = place.disk.copy()
  bench.append(A, 7)
  bench.pump()
  // Tells the standby that these entries are held.
  bench.append(A)
  bench.pump()
  bench.crash(A, 1)
  Object.assign(place.disk, copy)
  place.store = new MemoryStore(place.disk)
  bench.crash(A, 1)
  return bench
}

function comesBack(bench: GuardBench): void {
  bench.step(A, { kind: 'return', required: bench.place(A).disk.required! })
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

  test('[RG2 GU3] keeps its log when the old disk of its standby ends in entries of an earlier epoch', () => {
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
    expect(hasSeenLogs(bench.state(B))).toBe(true)
    expect(bench.log(A).length).toBeGreaterThan(kept.length)
    expect(bench.log(B)).toEqual(kept)
  })

  test('[RG2] before the other clusters have answered, writes nothing and does not request to remove a silent node', () => {
    const bench = putBack()
    comesBack(bench)
    bench.wait(5_000)
    bench.step(A, { kind: 'timer' })
    expect(bench.take(A, 'reshape')).toEqual([])
    expect(bench.step(A, { kind: 'append', entryKind: 'vote', body: new Uint8Array() }).rejected?.code).toBe(
      'NOT_MASTER',
    )
    bench.step(A, { kind: 'mayRemove' })
    expect(bench.take(A, 'reshape')).toMatchObject([{ syncSet: [A] }])
  })

  test("[RG2 EL6] has lost its log when it ends below its standby's held entries", () => {
    const bench = putBack()
    const at = bench.state(B).last.index
    bench.step(B, { kind: 'compact', upTo: at })
    comesBack(bench)
    bench.link(A, B)
    bench.pump()
    expect(bench.take(A, 'logLost')).toHaveLength(1)
    expect(bench.state(A).role.kind).toBe('returning')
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
    expect(bench.take(A, 'logLost')).toEqual([])
    expect(hasSeenLogs(bench.state(A))).toBe(true)
    expect(bench.state(A).last).toEqual(bench.state(B).last)
  })

  test('[RG2 EL6] has lost its log when that of its standby differs from it in the part that it has compacted', () => {
    const bench = putBack()
    // On its old disk it goes on alone, and writes other entries than the standby has.
    bench.step(A, { kind: 'return', required: required(1, 11, [A]) })
    bench.resume(A)
    bench.append(A, 2)
    bench.step(A, { kind: 'compact', upTo: (bench.state(A).last.index - 1) as LogIndex })
    bench.crash(A, 1)
    bench.step(A, { kind: 'return', required: required(1, 12, [A, B]) })
    bench.link(A, B)
    bench.pump()
    expect(bench.take(A, 'logLost')).toMatchObject([{ why: expect.stringContaining('it differs from this log at') }])
  })

  test('[RG2 RG4] also counts the nodes of a newer sync set that a peer reports, in addition to its own', () => {
    const bench = putBack()
    comesBack(bench)
    bench.step(A, { kind: 'recorded', token: token(1), version: 40 as Version, syncSet: [A, C] })
    bench.follow(C, 1, A)
    bench.link(A, C)
    bench.pump()
    expect(hasSeenLogs(bench.state(A))).toBe(false)
    bench.link(A, B)
    bench.pump()
    expect(hasSeenLogs(bench.state(A))).toBe(true)
    expect(bench.place(A).disk.required).toMatchObject({ syncSet: [A, B], pending: [C] })
  })

  test('[RG4] holds nothing more without the nodes of a newer sync set that it hears of only when it leads again', () => {
    const bench = led(new GuardBench([A, B, C]), [A, B], [B])
    const before = bench.state(A).knownHeld
    bench.step(A, { kind: 'recorded', token: token(1), version: 40 as Version, syncSet: [A, B, C] })
    bench.append(A)
    bench.pump()
    expect(bench.state(A).knownHeld).toBe(before)
    expect(bench.place(A).disk.required).toMatchObject({ syncSet: [A, B], pending: [C] })
    bench.follow(C, 1, A)
    bench.link(A, C)
    bench.pump()
    expect(bench.state(A).knownHeld).toBe(before + 1)
  })

  test('[RG2] takes over the additional entries of the previous master, although the new grant does not name that node', () => {
    const bench = putBack()
    bench.step(A, { kind: 'return', required: required(2, 40, [A]) })
    expect(hasSeenLogs(bench.state(A))).toBe(true)
    bench.follow(B, 2, A)
    bench.link(A, B)
    bench.pump()
    expect(bench.log(A)).toEqual(bench.log(B))
  })

  test('[RG2 RG4] waits for the nodes of a newer sync set in the registry', () => {
    const bench = putBack()
    comesBack(bench)
    bench.registry(A, 1, 40, [A, C])
    bench.link(A, B)
    bench.pump()
    const { role } = bench.state(A)
    expect(role.kind === 'returning' && role.required).toEqual(required(1, 40, [A, C]))
    expect(hasSeenLogs(bench.state(A))).toBe(false)
    bench.follow(C, 1, A)
    bench.pump()
    expect(hasSeenLogs(bench.state(A))).toBe(true)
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
