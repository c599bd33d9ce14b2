/** The order of lookups, with a resolver whose answers the test gives. `e2e/long/silent-names.test.ts` has the host's resolver. */
import type { LookupAddress } from 'node:dns'
import { expect, test } from 'vitest'
import { NameLookups } from '../../../node-runtime/src/platform/program/name-lookups.ts'

function lookupsWithTwoThreads() {
  const asked: string[] = []
  const open = new Map<string, PromiseWithResolvers<readonly LookupAddress[]>>()
  const lookups = new NameLookups({
    threads: 2,
    resolve(name) {
      asked.push(name)
      open.set(name, Promise.withResolvers())
      return open.get(name)!.promise
    },
  })
  const find = (name: string) =>
    lookups.addresses(name, {}).then(
      ([first]) => first?.address,
      ({ code }) => code,
    )
  const answer = (name: string, address: string) => open.get(name)!.resolve([{ address, family: 4 }])
  const fail = (name: string, code: string) => open.get(name)!.reject({ code })
  return { lookups, asked, find, answer, fail }
}

test('[LM1] a name is asked once at a time, and again for the next connection', async () => {
  const { asked, find, answer } = lookupsWithTwoThreads()
  const both = Promise.all([find('a'), find('a')])
  answer('a', '192.0.2.1')
  expect(await both).toEqual(['192.0.2.1', '192.0.2.1'])
  const moved = find('a')
  answer('a', '192.0.2.2')
  expect([await moved, asked]).toEqual(['192.0.2.2', ['a', 'a']])
})

test('[LM1] the last address serves while the resolver is silent or fails, until it says that the name is gone', async () => {
  const { find, answer, fail } = lookupsWithTwoThreads()
  const after = (event: () => void) => {
    const found = find('a')
    event()
    return found
  }
  await after(() => answer('a', '192.0.2.1'))
  expect(await find('a')).toBe('192.0.2.1')
  expect(await after(() => fail('a', 'ENOTFOUND'))).toBe('ENOTFOUND')
  expect(await after(() => fail('a', 'ENOTFOUND'))).toBe('ENOTFOUND')
  await after(() => answer('a', '192.0.2.2'))
  expect(await after(() => fail('a', 'EAI_AGAIN'))).toBe('192.0.2.2')
})

test('[LM1] silent names take turns on half of the threads, and other names do not wait for them', async () => {
  const { lookups, asked, find, answer, fail } = lookupsWithTwoThreads()
  const lost = ['x', 'y', 'z']
  const first = lost.map(find)
  for (const name of lost) fail(name, 'EAI_AGAIN')
  expect(await Promise.all(first)).toEqual(lost.map(() => 'EAI_AGAIN'))
  expect(lookups.silentNames).toBe(3)
  asked.length = 0
  const [x] = lost.map(find)
  const healthy = find('a')
  answer('a', '192.0.2.1')
  expect([await healthy, asked.toSorted()]).toEqual(['192.0.2.1', ['a', 'x']])
  answer('x', '192.0.2.9')
  expect([await x, asked.at(-1), lookups.silentNames]).toEqual(['192.0.2.9', 'y', 2])
})
