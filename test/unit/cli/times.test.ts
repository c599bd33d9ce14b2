import { afterEach, expect, test, vi } from 'vitest'
import { parseTime } from '../../../node-runtime/src/cli/duration.ts'
import { madeNetwork, TIMEOUT_MS } from './made-network.ts'
import { runBaton } from './run-baton.ts'

const at = madeNetwork()
afterEach(() => vi.unstubAllEnvs())

test('[BK6] a time without a zone is local time', () => {
  vi.stubEnv('TZ', 'Europe/London')
  expect(parseTime('--at', '2099-01-01T02:00', 0)).toBe(Date.UTC(2099, 0, 1, 2))
  expect(parseTime('--at', '2099-07-01T02:00', 0)).toBe(Date.UTC(2099, 6, 1, 1))
  expect(parseTime('--at', '2099-07-01T02:00+01:00', 0)).toBe(Date.UTC(2099, 6, 1, 1))
  expect(parseTime('--at', '2099-07-01T02:00Z', 0)).toBe(Date.UTC(2099, 6, 1, 2))
})

test.each(['2099-02-30T02:00:00Z', '2099-04-31T02:00Z', '2099-13-01T02:00Z', '01/02/2099', '2099-01-02'])(
  '[BK6] %s is refused',
  (text) => expect(() => parseTime('--at', text, 0)).toThrow('--at'),
)

test('[BK6] a time is printed back in UTC and in local time, beside the result', { timeout: TIMEOUT_MS }, async () => {
  const owner = ['--genesis', at('genesis.json'), '--owner-key', at('owners/c1.key.pem'), '--cluster', 'c1']
  const token = ['--role', 'operator', '--name', 'ann', '--expires', '2099-01-01T02:00:00Z']
  const create = (...more: string[]) =>
    runBaton(['operator', 'create', ...owner, ...token, ...more], { env: { TZ: 'America/St_Johns' } })
  const [text, json] = await Promise.all([create('--out', at('a')), create('--out', at('b'), '--json')])
  const [utc, local] = ['2099-01-01T02:00:00.000Z', '2098-12-31T22:30:00-03:30']
  expect(text.stderr).toBe(
    `--expires: the token is valid until ${utc} (UTC), which is ${local} in local time (America/St_Johns)\n`,
  )
  expect(JSON.parse(json.stderr)).toEqual({ option: '--expires', utc, local, zone: 'America/St_Johns' })
  expect(JSON.parse(json.stdout)).toMatchObject({ name: 'ann' })
})
