import { mkdirSync, readFileSync } from 'node:fs'
import { BatonError, ERROR_CODES, type ErrorCode } from '@baton/shared/base/errors'
import { describe, expect, it } from 'vitest'
import { EXPLANATIONS, explainError, formatError } from '../../../node-runtime/src/platform/program/explain-error.ts'

describe('explaining errors', () => {
  it('[CLI1] gives a reason and a remedy for every code, and an exit status by who must act', () => {
    const statuses = new Map<string, Set<number>>()
    for (const code of Object.keys(ERROR_CODES) as ErrorCode[]) {
      const { owner } = ERROR_CODES[code]
      const explained = explainError(new BatonError(code, 'something happened'))
      expect(explained).toMatchObject({ code, what: 'something happened', ...EXPLANATIONS[code] })
      expect(explained.why.length).toBeGreaterThan(10)
      expect(explained.remedy.length).toBeGreaterThan(10)
      statuses.set(owner, (statuses.get(owner) ?? new Set()).add(explained.exitStatus))
    }
    const used = [...statuses.values()].map((set) => [...set])
    expect(used.every((set) => set.length === 1)).toBe(true)
    expect(new Set(used.flat()).size).toBe(statuses.size)
    expect(used.flat()).not.toContain(0)
  })

  it("[CLI1] prefers the error's own remedy", () => {
    const error = new BatonError('PORT_TAKEN', 'another process already listens on listen.api = "127.0.0.1:7201"', {
      remedy: 'stop it',
    })
    expect(formatError(explainError(error))).toBe(
      `error PORT_TAKEN: another process already listens on listen.api = "127.0.0.1:7201"
  why: another process listens on the port
  do:  stop it
`,
    )
  })

  it('[CLI1] names the missing package when a command needs more than the published package contains, as `demo` does', async () => {
    const error = await import('a-package-that-is-not-there' as string).catch((reason: unknown) => reason)
    expect(explainError(new Error("Cannot find package 'miniflare' imported from /x/main.js"))).toMatchObject({
      code: 'CONFIG_INVALID',
      what: 'this command needs the package miniflare, which is not installed',
      remedy: 'npm install -g miniflare',
    })
    expect(explainError(error).remedy).toBe('npm install -g a-package-that-is-not-there')
  })

  it('[CLI1] takes the cause from the error, else from the system, else from the code', () => {
    const cause = new Error('wrapped', { cause: thrownBy(() => readFileSync(`${import.meta.filename}.missing`)) })
    const whyOf = (options: object) => explainError(new BatonError('GENESIS_INVALID', 'no genesis', options)).why
    expect(whyOf({ cause, why: 'its own' })).toBe('its own')
    expect(whyOf({ cause })).toMatch(/does not exist/)
    expect(whyOf({ cause: new Error('unknown') })).toBe(EXPLANATIONS.GENESIS_INVALID.why)
  })

  it.each([
    [Object.assign(new Error(), { code: 'ECONNREFUSED' }), /refused/],
    [Object.assign(new Error(), { code: 'ENOTFOUND' }), /name of the host/],
    [Object.assign(new Error(), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' }), /TLS/],
    [new DOMException('', 'TimeoutError'), /in time/],
    [new SyntaxError('not JSON'), /^(?!.*in time)/],
  ])('[CLI1] tells apart why a host is unreachable: %#', (cause, why) => {
    expect(explainError(new BatonError('UNREACHABLE', 'no answer', { cause })).why).toMatch(why)
  })

  it('[CLI1] does not call a failed call of the system a bug', () => {
    const explained = explainError(thrownBy(() => mkdirSync(`${import.meta.filename}/below`)))
    expect(explained).toMatchObject({ code: 'STORAGE_FAILED', why: expect.stringContaining('needs a folder') })
  })

  it('[CLI1] treats an error without a code as a bug', () => {
    expect(explainError(new TypeError('x is not a function'))).toMatchObject({ code: 'INTERNAL', exitStatus: 70 })
  })
})

function thrownBy(work: () => unknown): unknown {
  try {
    work()
  } catch (error) {
    return error
  }
  expect.fail('nothing was thrown')
}
