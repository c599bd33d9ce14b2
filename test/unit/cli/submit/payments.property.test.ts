/** A clerk does everything to a file of payments, and the network and the host fail at any moment. Nobody confirms a repeat. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { times } from '../../../checks/long.ts'
import { seedOr } from '../../../checks/seed.ts'
import { CHANGED, type Clerk, hireClerk, PAYER, pay } from './clerk.ts'

const PAYEES = [0, 1, 2, 3, 4, 5]
/** Payee N always gets N + 1, so its balance tells how many of its rows were paid. Null: a wrong row. */
type Row = number | null
const amountOf = (to: number) => to + 1

const row = fc.option(fc.constantFrom(...PAYEES), { freq: 8 })
const edit = fc.oneof(
  fc.record({ kind: fc.constant('insert' as const), at: fc.nat(), row }),
  fc.record({ kind: fc.constant('delete' as const), at: fc.nat() }),
  fc.record({ kind: fc.constant('rotate' as const), at: fc.nat() }),
  fc.record({ kind: fc.constant('reverse' as const) }),
  fc.record({ kind: fc.constant('fund' as const), amount: fc.integer({ min: 1, max: 12 }) }),
)
const fault = fc.record({
  /** The transaction of the run that it strikes. */
  at: fc.nat({ max: 2 }),
  /** `late`: it executes after the next run. */
  fate: fc.constantFrom('executed', 'lost', 'late'),
  end: fc.constantFrom('no answer', 'power cut', 'signal'),
  /** How much of what was not synced survives the power cut. */
  kept: fc.double({ min: 0, max: 1, noNaN: true }),
})
const step = fc.record({
  edits: fc.array(edit, { maxLength: 3 }),
  end: fc.constantFrom('\n', '\r\n'),
  perTransaction: fc.constantFrom(1, 3, 1_000),
  fault: fc.option(fault, { freq: 3 }),
  also: fc.constantFrom('nothing', 'nothing', 'a second run', 'a copy'),
})
type Of<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never

function edited(rows: readonly Row[], change: Of<typeof edit>, { node }: Clerk): readonly Row[] {
  if (change.kind === 'fund') node.fund(PAYER, change.amount)
  if (!('at' in change)) return change.kind === 'reverse' ? rows.toReversed() : rows
  const at = change.at % (rows.length + 1)
  if (change.kind === 'rotate') return [...rows.slice(at), ...rows.slice(0, at)]
  return change.kind === 'insert' ? rows.toSpliced(at, 0, change.row) : rows.toSpliced(at, 1)
}

/** Returns what puts the disk into the state that the fault has left. */
function arm(clerk: Clerk, { at, fate, end, kept }: Of<typeof fault>, stop: AbortController, late: Uint8Array[]) {
  const { node } = clerk
  let count = 0
  let restore = () => {}
  let isOff = false
  node.service.submit = async (bytes) => {
    if (!isOff && count++ !== at) return node.execute(bytes)
    if (end === 'signal') {
      stop.abort()
      return node.execute(bytes)
    }
    if (!isOff) {
      isOff = true
      if (end === 'power cut') restore = diskNow(clerk, kept)
      if (fate === 'late') late.push(bytes)
      if (fate === 'executed') await node.execute(bytes)
    }
    throw new BatonError('NOT_HELD', 'it was not confirmed')
  }
  return () => restore()
}

/** Only what precedes a transaction is synced. */
function diskNow({ at }: Clerk, kept: number): () => void {
  const text = readFileSync(at('a.progress'), 'latin1')
  const synced = text.indexOf('\n', text.lastIndexOf('{"sent"')) + 1
  cpSync(at('state'), at('state-then'), { recursive: true })
  return () => {
    writeFileSync(at('a.progress'), text.slice(0, synced + Math.floor(kept * (text.length - synced))))
    rmSync(at('state'), { recursive: true })
    cpSync(at('state-then'), at('state'), { recursive: true })
  }
}

test('[CLI7, CLI20, CLI21] each row is paid at most once, and status 0 means that all were paid', async () => {
  const start = fc.record({
    rules: fc.constantFrom(2 as const, 3 as const),
    rows: fc.array(row, { minLength: 2, maxLength: 8 }),
  })
  await fc.assert(
    fc.property(start, fc.array(step, { minLength: 2, maxLength: 6 }), async ({ rules, rows: first }, steps) => {
      const clerk = await hireClerk(rules, 15)
      const { node, write, received } = clerk
      const submit: Clerk['submit'] = (name, more, stop) => clerk.submit(name, { ...CHANGED, ...more }, stop)
      let rows: readonly Row[] = first
      /** For each payee, the most rows that the file has had at one time. */
      const most = PAYEES.map(() => 0)
      const counts = () => PAYEES.map((to) => rows.filter((one) => one === to).length)
      const paid = () => received(...PAYEES).map((balance, to) => balance / amountOf(to))
      const save = (name: string, end = '\n') => {
        for (const [to, count] of counts().entries()) most[to] = Math.max(most[to]!, count)
        write(
          name,
          rows.map((to) => (to === null ? '{"pay":{"to":"DE00","amount":1}}' : pay(to, amountOf(to)))),
          end,
        )
      }
      const check = (statuses: readonly number[]) => {
        for (const to of PAYEES) {
          expect(paid()[to], `payee ${to}`).toBeLessThanOrEqual(most[to]!)
          if (statuses.includes(0)) expect(paid()[to], `payee ${to}`).toBeGreaterThanOrEqual(counts()[to]!)
        }
        if (rows.includes(null)) expect(statuses).not.toContain(0)
      }
      try {
        let late: Uint8Array[] = []
        for (const { edits, end, perTransaction, fault: strikes, also } of steps) {
          for (const change of edits) rows = edited(rows, change, clerk)
          save('a', end)
          const [stop, due] = [new AbortController(), late]
          late = []
          const restore = strikes === null ? null : arm(clerk, strikes, stop, late)
          const runs = [submit('a', { perTransaction }, stop)]
          if (also === 'a second run') runs.push(submit('a'))
          // As the advice for a copy says.
          if (also === 'a copy') {
            save('b')
            runs.push(submit('b', { resume: clerk.at('a.progress') }))
          }
          const statuses = (await Promise.all(runs)).map(({ status }) => status)
          restore?.()
          node.service.submit = node.execute
          check(statuses)
          for (const bytes of due) await node.execute(bytes)
          check([])
        }
        // Whatever has happened, the file can be finished. The only question left is about removed rows in an open transaction.
        node.fund(PAYER, 1_000)
        rows = rows.filter((one) => one !== null)
        save('a')
        const last = await submit('a')
        if (last.status !== 0) expect(last.said).toContain('lines are no longer in the file')
        expect((await submit('a', { yes: true })).status).toBe(0)
        for (const bytes of late) await node.execute(bytes)
        check([0])
        save('copy')
        expect((await submit('copy')).status).toBe(rows.length === 0 ? 0 : 65)
        check([])
      } finally {
        await clerk.leave()
      }
    }),
    { seed: seedOr(50), numRuns: times(120, 15) },
  )
})
