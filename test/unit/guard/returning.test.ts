/** RG2: a returning master reads the logs of its required set before it leads. GU3: a follower never lets held entries be cut. */
import { awaited } from '@baton/shared/core/guard/returning'
import type { LogIndex } from '@baton/shared/ids'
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
    expect(awaited(bench.state(B))).toEqual([])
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
