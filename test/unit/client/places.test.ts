import { expect, test } from 'vitest'
import { Places, type Taker } from '../../../node-runtime/src/client/places.ts'
import type { Condition, SilenceWatch } from '../../../node-runtime/src/client/silence-watch.ts'

const nodeThatIs = (condition: Condition) => ({ condition }) as SilenceWatch

function placesFor(count: number) {
  const places = new Places(count, true)
  const [granted, evicted] = [[] as string[], [] as string[]]
  const takers = new Map<string, Taker>()
  function ask(node: SilenceWatch, ...names: string[]): void {
    for (const name of names) {
      const taker: Taker = { node }
      const send = () => {
        granted.push(name)
        taker.evict = () => evicted.push(name)
      }
      takers.set(name, taker)
      if (places.take(taker)) send()
      else places.queue(taker, send)
    }
  }
  const leave = (...names: string[]) => void names.map((name) => places.leave(takers.get(name)!))
  return { ask, leave, granted, evicted }
}

test('[API37] requests get the places in order, and one that has stopped waiting frees none', () => {
  const { ask, leave, granted } = placesFor(2)
  ask(nodeThatIs('well'), 'a', 'b', 'c', 'd', 'e')
  leave('c')
  expect(granted).toEqual(['a', 'b'])
  leave('a', 'a')
  expect(granted).toEqual(['a', 'b', 'd'])
})

test('[API37] a free place goes to the node in the best condition, and equal nodes take turns', () => {
  const { ask, leave, granted } = placesFor(1)
  ask(nodeThatIs('well'), 'first')
  ask(nodeThatIs('silent'), 'silent')
  ask(nodeThatIs('cut-off'), 'cut-off')
  ask(nodeThatIs('late'), 'a1', 'a2')
  ask(nodeThatIs('well'), 'b1', 'b2')
  for (const name of granted) leave(name)
  expect(granted).toEqual(['first', 'a1', 'b1', 'a2', 'b2', 'cut-off', 'silent'])
})

test.each([
  ['silent', 'well', ['a', 'b']],
  ['silent', 'cut-off', ['a', 'b']],
  ['cut-off', 'well', ['a', 'b']],
  ['late', 'well', []],
  ['silent', 'silent', []],
  ['well', 'silent', []],
] as const)('[API37] of three requests at a %s node, two for a %s node end %j', (holding, asking, ended) => {
  const { ask, evicted } = placesFor(3)
  ask(nodeThatIs(holding), 'a', 'b', 'c')
  ask(nodeThatIs(asking), 'x', 'y')
  expect(evicted).toEqual(ended)
})
