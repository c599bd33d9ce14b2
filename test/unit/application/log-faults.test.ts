import { BatonError } from '@baton/shared/base/errors'
import type { Instant } from '@baton/shared/base/ids'
import type { LogFields } from '@baton/shared/base/log'
import { finish } from '@baton/shared/base/long-work'
import type { Application, ExecutionContext } from '@baton/shared/core/chain/application'
import { describe, expect, test } from 'vitest'
import { logRejectionOfModule, withFaultLog } from '../../../node-runtime/src/daemon/chain/application/log-faults.ts'
import { HASH_A } from '../../support/samples/fixed-network.ts'

const CONTEXT = { id: HASH_A, height: 7, index: 0, time: 0, rules: 2 } as ExecutionContext
const NONE = undefined as never

function watched(methods: Partial<Record<keyof Application, unknown>>) {
  const lines: LogFields[] = []
  const clock = { ms: 0 }
  const application = withFaultLog(Object.freeze({ name: 'mine', ...methods }) as Application, {
    log: { error: (fields) => void lines.push(fields) },
    now: () => clock.ms as Instant,
    isModule: true,
  })
  return { application, lines, clock, execute: () => application.execute(NONE, CONTEXT, NONE) }
}
const throwing = (error: unknown) => () => {
  throw error
}

describe('the log of a node', () => {
  test('[RG11] has what `execute` throws, with the stack and the transaction, and the ledger gets the same error', () => {
    const error = new RangeError('no such tariff')
    const { application, execute, lines } = watched({ execute: throwing(error) })
    expect(execute).toThrow(error)
    expect(lines).toMatchObject([{ event: 'application-fault', method: 'execute', transaction: HASH_A, height: 7 }])
    expect(lines[0]!.error).toMatch(/^RangeError: no such tariff\n.*log-faults\.test\.ts/)
    expect([application.name, application.accept]).toEqual(['mine', undefined])
  })

  test('[RG11] does not take an error outside a module for one of a module', () => {
    const error = new Error('of the node')
    watched({ execute: () => ({ ok: true, writes: [] }) }).execute()
    expect(() => logRejectionOfModule(error)).toThrow(error)
  })

  test('[RG11] says why an outcome is not valid', () => {
    const outcome = { ok: true, writes: [{ key: 'a', value: 'text' }] }
    const { execute, lines } = watched({ execute: () => outcome })
    expect(execute()).toBe(outcome)
    expect(lines[0]!.error).toContain('a write needs')
  })

  test('[RG11] has what `check` and `query` throw, and the client does not get it', () => {
    function* rest() {
      yield
      throw new Error('secret')
    }
    const query = () => ({ ok: true, value: null, key: null, rest: rest() })
    const { application, lines } = watched({ check: throwing('secret'), query })
    expect(() => application.check(NONE, NONE)).toThrow(/^the application has failed in check; the log/)
    const outcome = application.query('a/b', NONE)
    expect(() => outcome.ok && finish(outcome.rest!)).toThrow(/^the application has failed in query; the log/)
    expect(lines.map(({ error }) => error)).toEqual(["'secret'", expect.stringContaining('Error: secret')])
  })

  test('[RG11] is bounded, and counts what it leaves out', () => {
    const { execute, lines, clock } = watched({ execute: throwing(new Error('x'.repeat(100_000))) })
    for (let fault = 0; fault < 50; fault++) expect(execute).toThrow()
    expect(lines.map(({ error }) => String(error).length)).toEqual(Array(10).fill(2_000))
    clock.ms = 60_000
    expect(execute).toThrow()
    expect(lines.slice(10)).toMatchObject([{ event: 'application-faults-left-out', events: 40 }, { method: 'execute' }])
  })

  test('[RG11] does not blame the application for the disk', () => {
    const error = new BatonError('STORAGE_FAILED', 'the disk')
    const { application, execute, lines } = watched({ execute: throwing(error), check: throwing(error) })
    expect(execute).toThrow(error)
    expect(() => application.check(NONE, NONE)).toThrow(error)
    expect(lines).toEqual([])
  })
})
