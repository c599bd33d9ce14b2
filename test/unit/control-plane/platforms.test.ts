/** What Baton assumes of wrangler and workerd, held against the installed packages. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Ajv } from 'ajv'
import { parse } from 'smol-toml'
import { expect, test } from 'vitest'
import manifest from '../../../node-runtime/package.json' with { type: 'json' }
import { hostFindings } from '../../../node-runtime/src/operator/control-plane/check-deployed.ts'
import { GLIBC_MIN, whyNoWorkerd } from '../../../node-runtime/src/operator/control-plane/host-libc.ts'
import { logsInvocations, wranglerConfig } from '../../../node-runtime/src/operator/control-plane/wrangler-config.ts'
import { page } from '../../tidy/markdown.ts'
import { ROOT } from '../../tidy/source-files.ts'

const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')

test.each([
  ['the repository', read('wrangler.toml')],
  ['a new network', wranglerConfig({ network: 'trade', authorityUrl: 'https://baton.example.org' })],
])("[CP5] the wrangler.toml of %s switches invocation logs off, with keys of wrangler's schema", (_, config) => {
  const { definitions } = JSON.parse(read('node_modules/wrangler/config-schema.json'))
  const fits = new Ajv({ strict: false }).compile(definitions.Observability)
  const { observability } = parse(config)
  expect(observability).toMatchObject({ logs: { invocation_logs: false } })
  expect(fits(observability)).toBe(true)
  expect(fits({ logs: { invocationLogs: false } })).toBe(false)
  expect(logsInvocations(config)).toBe(false)
  expect(logsInvocations(config.replace('invocation_logs = false', ''))).toBe(true)
})

test('miniflare is pinned to a stable version', () => {
  expect(manifest.optionalDependencies.miniflare).toMatch(/^\d+\.\d+\.\d+$/)
})

test('[CP6] the command and the manual name the newest glibc of which the program workerd has a symbol', () => {
  expect(page('docs/control-plane.md').text).toContain(`glibc ${GLIBC_MIN} or later`)
  if (process.platform !== 'linux') return
  const program = readFileSync(createRequire(import.meta.url)('workerd').default)
  const minors: number[] = []
  for (let at = program.indexOf('\0GLIBC_2.'); at >= 0; at = program.indexOf('\0GLIBC_2.', at + 1))
    minors.push(Number.parseInt(program.toString('latin1', at + 9, at + 12), 10))
  expect(`2.${Math.max(...minors)}`).toBe(GLIBC_MIN)
  expect(whyNoWorkerd()).toBeNull()
})

test('[CP6] an old glibc and musl are named, and fail the check only if no control plane answers', () => {
  for (const glibc of ['2.27', '2.28', '2.34', '2.100', '3.0']) expect(whyNoWorkerd('linux', glibc)).toBeNull()
  for (const glibc of ['2.9', '2.17']) expect(whyNoWorkerd('linux', glibc)).toContain(`this host has glibc ${glibc}`)
  expect(whyNoWorkerd('darwin', null)).toBeNull()
  const musl = whyNoWorkerd('linux', null)
  for (const ok of [true, false]) {
    const deployed = [{ what: 'answers', ok, detail: '' }]
    expect(hostFindings(deployed, musl)).toEqual([{ what: 'this host', ok, detail: expect.stringContaining('musl') }])
    expect(hostFindings(deployed, null)).toEqual([])
  }
})
