import { setImmediate as turn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { runSideBySide } from '../../checks/full/side-by-side.ts'
import type { Part } from '../../checks/sections.ts'

const RUNS: Readonly<Record<string, Part['runs']>> = { a: 'alone', b: 'beside-any' }

/** @param names each begins with the letter of how it runs. @returns for each start, all units that then ran */
async function startsOf(names: string, hasRoom: boolean): Promise<string[]> {
  const units = names.split(' ').map((name) => ({ name, runs: RUNS[name[0]!] }))
  const running = new Set<string>()
  const starts: string[] = []
  const run = async ({ name }: { name: string }) => {
    starts.push([...running.add(name)].join(' '))
    for (let turns = 0; turns < 10; turns++) await turn()
    running.delete(name)
  }
  await runSideBySide(units, run, () => turn(hasRoom))
  expect(running.size).toBe(0)
  return starts
}

test('on a busy machine, the units run one after another', async () => {
  expect(await startsOf('b1 b2 c1', false)).toEqual(['b1', 'b2', 'c1'])
})

test('on an idle machine, at most four units run together', async () => {
  expect(await startsOf('b1 b2 b3 b4 b5', true)).toEqual(['b1', 'b1 b2', 'b1 b2 b3', 'b1 b2 b3 b4', 'b2 b3 b4 b5'])
})

test('units that may use the same ports or folders never meet', async () => {
  expect(await startsOf('c1 c2 b1', true)).toEqual(['c1', 'c1 b1', 'b1 c2'])
})

test('a unit that needs the machine neither gets company nor joins any', async () => {
  expect(await startsOf('a1 b1 a2', true)).toEqual(['a1', 'b1', 'a2'])
})
