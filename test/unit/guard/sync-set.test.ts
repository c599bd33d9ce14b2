import type { NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { A, B, C, GuardBench, led } from './bench.ts'

/** A alone at version 10, with C attached and up to date. */
function alone(): GuardBench {
  return led(new GuardBench(), [A], [B, C])
}

function offer(bench: GuardBench, ...nodes: NodeId[]): void {
  bench.step(A, { kind: 'candidates', nodes })
}

test('[RG4] a removal takes effect only when the registry shows it', () => {
  const bench = led()
  bench.unlink(A, B)
  bench.append(A)
  bench.wait(600)
  bench.step(A, { kind: 'timer' })
  expect(bench.take(A, 'reshape').at(-1)?.syncSet).toEqual([A])
  const held = bench.role(A).held
  bench.append(A)
  expect(bench.role(A).held).toBe(held)
  bench.registry(A, 1, 11, [A])
  expect(bench.role(A).held).toBe(bench.state(A).last.index)
})

test('[RG4] an addition is on disk before it is requested, and from then on every entry needs the new node', () => {
  const bench = alone()
  offer(bench, C)
  expect(bench.take(A, 'reshape')).toHaveLength(1)
  expect(bench.place(A).disk.required).toMatchObject({ syncSet: [A], pending: [C] })
  bench.unlink(A, C)
  const held = bench.role(A).held
  bench.append(A)
  expect(bench.role(A).held).toBe(held)
})

test('[RG4] neither a lost answer nor a long wait changes anything; a higher version without the node ends the addition', () => {
  const bench = alone()
  offer(bench, C)
  bench.unlink(A, C)
  const held = bench.role(A).held
  for (let n = 0; n < 10; n++) {
    bench.wait(1_000)
    bench.append(A)
    bench.step(A, { kind: 'timer' })
  }
  bench.registry(A, 1, 10, [A])
  expect(bench.role(A).held).toBe(held)
  expect(bench.place(A).disk.required?.pending).toEqual([C])
  // The same request is repeated, so that it is answered when the authority is back.
  expect(new Set(bench.take(A, 'reshape').map(({ syncSet }) => syncSet.join())).size).toBe(1)
  bench.registry(A, 1, 11, [A])
  expect(bench.role(A).held).toBe(bench.state(A).last.index)
  expect(bench.place(A).disk.required?.pending).toEqual([])
})

test('[RG2 RG4] an addition that was not requested yet is not binding: after a restart, the master may choose again', () => {
  const bench = alone()
  bench.passes = (from) => from !== C
  bench.append(A)
  bench.pump()
  offer(bench, C)
  const held = bench.role(A).held
  bench.append(A)
  expect(bench.role(A).held).toBe(held)
  expect(bench.take(A, 'reshape')).toEqual([])
  bench.crash(A, 1)
  bench.resume(A)
  expect(bench.role(A).required.pending).toEqual([])
})

test('[RG4] an addition is requested only when the node has acknowledged the whole log so far', () => {
  const bench = alone()
  bench.passes = (from) => from !== C
  bench.append(A, 3)
  bench.pump()
  offer(bench, C)
  expect(bench.take(A, 'reshape')).toEqual([])
  bench.passes = () => true
  bench.append(A)
  bench.pump()
  expect(bench.take(A, 'reshape').map(({ syncSet }) => syncSet)).toEqual([[A, C]])
})

test('[RG4] an addition is dropped when the node stops answering before the request', () => {
  const bench = alone()
  bench.passes = (from) => from !== C
  bench.append(A)
  bench.pump()
  offer(bench, C)
  bench.unlink(A, C)
  bench.append(A)
  expect(bench.role(A).reshaping).toBe(null)
  expect(bench.role(A).held).toBe(bench.state(A).last.index)
})

test('[RG4] a node that is no longer a candidate is not added', () => {
  const bench = alone()
  bench.passes = (from) => from !== C
  bench.append(A)
  bench.pump()
  offer(bench, C)
  offer(bench)
  bench.passes = () => true
  bench.append(A)
  bench.pump()
  expect(bench.take(A, 'reshape')).toEqual([])
  expect(bench.role(A)).toMatchObject({ reshaping: null, required: { pending: [] } })
})

test('[RG4] silence is noticed under load, even when the timer never fires', () => {
  const bench = led()
  bench.passes = (from) => from !== B
  for (let n = 0; n < 100; n++) {
    bench.append(A)
    bench.pump()
    bench.wait(10)
  }
  expect(bench.take(A, 'reshape').at(-1)?.syncSet).toEqual([A])
})

test('[EL6 RG4] a standby that comes back with fewer entries than it acknowledged is removed', () => {
  const bench = led()
  bench.append(A, 5)
  bench.pump()
  bench.unlink(A, B)
  // B's disk has lost its last entries.
  bench.place(B).store.apply([{ kind: 'truncate', after: 3 as never }])
  bench.place(B).store.commit()
  bench.crash(B, 1)
  bench.follow(B, 1, A)
  bench.pump()
  expect(bench.take(A, 'reshape').at(-1)?.syncSet).toEqual([A])
})

test('[RG4] an unrelated change of the registry does not affect an unfinished addition', () => {
  const bench = alone()
  bench.passes = (from) => from !== C
  bench.append(A)
  bench.pump()
  offer(bench, C)
  bench.registry(A, 1, 11, [A])
  expect(bench.role(A).reshaping).toMatchObject({ kind: 'adding', node: C })
  expect(bench.place(A).disk.required?.pending).toEqual([])
  bench.passes = () => true
  bench.append(A)
  bench.pump()
  expect(bench.take(A, 'reshape').at(-1)).toMatchObject({ syncSet: [A, C], version: 11 })
})

test('[RG4] a request that is refused as stale is repeated, based on the state in the refusal', () => {
  const bench = alone()
  offer(bench, C)
  expect(bench.take(A, 'reshape').at(-1)).toMatchObject({ syncSet: [A, C], version: 10 })
  bench.registry(A, 1, 11, [A])
  bench.pump()
  expect(bench.take(A, 'reshape').at(-1)).toMatchObject({ syncSet: [A, C], version: 11 })
})

test('[RG4] the removal of a suspected standby is withdrawn when it comes back with its complete log', () => {
  const bench = led()
  bench.unlink(A, B)
  bench.append(A)
  bench.wait(600)
  bench.step(A, { kind: 'timer' })
  expect(bench.role(A).suspects.has(B)).toBe(true)
  bench.take(A, 'reshape')
  bench.link(A, B)
  bench.pump()
  // Meanwhile another change has raised the registry's version, so the request is refused.
  bench.registry(A, 1, 11, [A, B])
  bench.step(A, { kind: 'timer' })
  expect(bench.take(A, 'reshape').filter(({ version }) => version === 11)).toEqual([])
})

test('[RG4] a follower that leaves messages unanswered is not added, however little it lacks', () => {
  const bench = alone()
  bench.append(A)
  bench.wait(400)
  offer(bench, C)
  expect(bench.role(A).reshaping).toBeNull()
  bench.pump()
  offer(bench, C)
  expect(bench.role(A).required.pending).toEqual([C])
})
