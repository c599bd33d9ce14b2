/** The chain for the unit tests of a module, and through it the actions of an application's own. */

import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import {
  type ApplicationModule,
  type Arguments,
  type OwnAction,
  testChain,
} from '../../../node-runtime/src/operator/application/index.ts'

const SAMPLE = join(import.meta.dirname, '../../../node-runtime/samples/shipments')
const call = (name: string, given: Arguments = {}) => ({ kind: 'call', name, arguments: given }) as const

function moduleWith(act: () => Partial<OwnAction>): ApplicationModule {
  const action = () => ({ arguments: {}, execute: () => ({ ok: true, writes: [] }), ...act() }) as OwnAction
  return { interface: 1, create: ({ builtIn }) => Object.assign(builtIn(), { actions: { act: action() } }) }
}

async function sent(act: () => Partial<OwnAction>, given: Arguments = {}) {
  const chain = await testChain(moduleWith(act))
  return chain.send(chain.key('ann'), call('act', given))
}
const writing = (value: number) => ({ ok: true, writes: [{ key: 'own/a', value: Uint8Array.of(value) }] }) as const

test('[LE37] own actions share a transaction with those of the ledger, and all take effect or none', async () => {
  const chain = await testChain(join(SAMPLE, 'shipments-1.mjs'))
  const [ann, register] = [chain.key('ann'), call('register', { id: 's', kilograms: 2 })]
  const put = { kind: 'put', key: 'a', value: 'b' } as const
  expect(chain.send(ann, [put, register, register])).toMatchObject({ code: 'KNOWN', events: [] })
  expect([chain.query('record/a'), chain.query('shipment/s')]).toEqual([null, null])
  chain.time = 5
  const data = { holder: ann, kilograms: 2, since: 5 }
  expect(chain.send(ann, [put, register])).toMatchObject({
    ok: true,
    events: [{ topic: 'shipment/s/registered', data }],
  })
  expect(chain.send(ann, call('constructor'))).toMatchObject({ code: 'UNKNOWN_ACTION' })
})

test('[API35] a module that passes its other queries to the ledger has its lists', async () => {
  const chain = await testChain(join(SAMPLE, 'shipments-1.mjs'))
  const puts = ['a/2', 'a/1', 'a/3', 'b'].map((key) => ({ kind: 'put', key, value: 'v' }) as const)
  chain.send(chain.key('ann'), puts)
  expect(chain.query('records;after=a%2F1/a/')).toMatchObject({ records: [{ key: 'a/2' }, { key: 'a/3' }], next: null })
})

test.each([
  ['text', 'a', 1],
  ['integer', -1, '1'],
  ['count', 0, -1],
  ['flag', false, 0],
  ['account', 'A'.repeat(43), 'A'.repeat(42)],
  ['hash', 'a'.repeat(64), 'A'.repeat(64)],
  ['count[]', [1, 2], [1, 'a']],
  ['text?', 'a', ['a']],
] as const)('[LE37] an argument of the type %s is checked before the action runs', async (type, right, wrong) => {
  const typed = () => ({ arguments: { it: type } })
  expect(await sent(typed, { it: right })).toMatchObject({ ok: true })
  expect(await sent(typed, { it: wrong })).toMatchObject({
    code: 'BAD_ARGUMENT',
    why: `act: it is not of the type ${type}`,
  })
  expect(await sent(typed, { it: right, other: 1 })).toMatchObject({ why: 'act: it has no argument other' })
  expect((await sent(typed)).ok).toBe(type.endsWith('?'))
})

test('[LE37] a module with an unknown type is not loaded, and an event needs a topic', async () => {
  await expect(sent(() => ({ arguments: { it: 'float' as never } }))).rejects.toThrow('has the unknown type float')
  await expect(sent(() => ({ execute: () => ({ ...writing(1), events: [{ topic: '' }] }) }))).rejects.toThrow(
    'each with a topic',
  )
})

test('[LE39] the test chain names the entries of a module that remembers something outside the state', async () => {
  const counting = () => {
    let calls = 0
    return { execute: () => writing(calls++) }
  }
  await expect(sent(counting)).rejects.toThrow('two executions of one transaction differ in the entries own/a')
})

test.each([
  ['Date.now()', () => Date.now()],
  ['the present Date', () => new Date()],
  ['Math.random()', () => Math.random()],
  ['performance.now()', () => performance.now()],
  ['crypto.randomUUID()', () => randomUUID()],
  ['crypto.getRandomValues()', () => crypto.getRandomValues(new Uint8Array(1))],
  ['setTimeout()', () => setTimeout(() => undefined)],
  ['fetch()', () => fetch('data:,')],
  ['the local time of getDate()', () => new Date(0).getDate()],
  ['the local time of toString()', () => `${new Date(0)}`],
  ['a Date without a time zone', () => new Date(2026, 0)],
  ['a Date without a time zone', () => new Date('2026-01-01T00:00')],
  ['a Date without a time zone', () => Date.parse('Jan 1, 2026')],
  ['localeCompare()', () => 'a'.localeCompare('b')],
  ['toLocaleString()', () => (1_000).toLocaleString()],
  ['Intl.DateTimeFormat()', () => new Intl.DateTimeFormat().format()],
  ['process.getBuiltinModule()', () => process.getBuiltinModule('fs')],
])(
  '[LE39] %s fails during execution, also if the module catches the error, and works at other times',
  async (name, use) => {
    const execute = () => {
      try {
        void use()
      } catch {}
      return writing(1)
    }
    await expect(sent(() => ({ execute }))).rejects.toThrow(`an application must not use ${name}`)
    expect(await use()).toBeDefined()
  },
)

test('[LE39] a module can calculate with the date of its block', async () => {
  const execute: OwnAction['execute'] = (_, { time }) => ({ ...writing(1), data: new Date(time).getUTCFullYear() })
  expect(await sent(() => ({ execute }))).toMatchObject({ data: { data: 2026 } })
})

test.each(['2026-01-01', '2026-01-01T01:00:00+01:00', '2026-01-01T00:00:00.000Z'])(
  '[LE39] a module can read the date %s',
  async (text) => {
    const execute = () => ({ ...writing(1), data: new Date(text).toISOString() })
    expect(await sent(() => ({ execute }))).toMatchObject({ data: { data: '2026-01-01T00:00:00.000Z' } })
  },
)

function fileWith(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-module-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'mine.mjs'), text)
  return join(folder, 'mine.mjs')
}

test('[LE39] the test chain finds a module that draws a number while it is loaded', async () => {
  const act = '{ arguments: {}, execute: () => ({ ok: true, writes: [], data: salt }) }'
  const chain = await testChain(
    fileWith(`const salt = crypto.randomUUID()
export default { interface: 1, create: ({ builtIn }) => Object.assign(builtIn(), { actions: { act: ${act} } }) }`),
  )
  expect(() => chain.send(chain.key('ann'), call('act'))).toThrow('two executions of one transaction differ')
})

test('[LE36] a module that changes the action gets the same result from each execution', async () => {
  const chain = await testChain({
    interface: 1,
    create({ builtIn }) {
      const ledger = builtIn()
      const execute: typeof ledger.execute = (part, context, view) => {
        Object.assign(part.action, { value: `${(part.action as { value: string }).value}!` })
        return ledger.execute(part, context, view)
      }
      return Object.assign(builtIn(), { execute })
    },
  })
  chain.send(chain.key('ann'), { kind: 'put', key: 'a', value: 'b' })
  expect(chain.query('record/a')).toMatchObject({ value: 'b!' })
})

test.each(['node:fs', './other.mjs'])(
  '[LE38] an agreed module cannot import %s, which its hash does not cover',
  async (other) => {
    const file = fileWith(`import '${other}'\nexport default { interface: 1, create: ({ builtIn }) => builtIn() }`)
    await expect(testChain(file)).rejects.toMatchObject({
      code: 'APPLICATION_INVALID',
      message: expect.stringContaining(`it imports ${other}`),
    })
  },
)
