/** What Baton assumes of wrangler and workerd, held against the installed packages. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Ajv } from 'ajv'
import { parse } from 'smol-toml'
import { expect, test } from 'vitest'
import manifest from '../../../node-runtime/package.json' with { type: 'json' }
import { relayUnit } from '../../../node-runtime/src/daemon/links/relay/server/unit.ts'
import { hostFindings } from '../../../node-runtime/src/operator/control-plane/check-deployed.ts'
import { controlPlaneUnit } from '../../../node-runtime/src/operator/control-plane/folder.ts'
import { GLIBC_MIN, whyNoWorkerd } from '../../../node-runtime/src/operator/control-plane/host-libc.ts'
import { flawsOf, wranglerConfig } from '../../../node-runtime/src/operator/control-plane/wrangler-config.ts'
import { systemdUnit } from '../../../node-runtime/src/platform/program/systemd-unit.ts'
import { page } from '../../tidy/markdown.ts'
import { ROOT } from '../../tidy/source-files.ts'

const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')

const CONFIGS = [
  ['the repository', read('wrangler.toml')],
  ['a new network', wranglerConfig({ network: 'trade', authorityUrl: 'https://baton.example.org' })],
]

test.each(CONFIGS)(
  "[CP5] the wrangler.toml of %s switches invocation logs off, with keys of wrangler's schema",
  (_, config) => {
    const { definitions } = JSON.parse(read('node_modules/wrangler/config-schema.json'))
    const fits = new Ajv({ strict: false }).compile(definitions.Observability)
    const { observability } = parse(config)
    expect(observability).toMatchObject({ logs: { invocation_logs: false } })
    expect(fits(observability)).toBe(true)
    expect(fits({ logs: { invocationLogs: false } })).toBe(false)
    expect(flawsOf(config)).toEqual([])
    expect(flawsOf(config.replace('invocation_logs = false', ''))).toEqual([expect.stringContaining('invocation_logs')])
  },
)

test.each(CONFIGS)(
  '[CP1, CP12] the wrangler.toml of %s needs key and paid plan, and updates objects at once',
  (_, config) => {
    const fits = new Ajv({ strict: false }).compile(JSON.parse(read('node_modules/wrangler/config-schema.json')))
    const settings = parse(config)
    expect(fits(settings), JSON.stringify(fits.errors)).toBe(true)
    expect(settings).toMatchObject({
      secrets: { required: expect.arrayContaining(['AUTHORITY_KEY']) },
      limits: { cpu_ms: 30_000 },
      durable_objects: { code_update_strategy: { mode: 'immediate' } },
    })
  },
)

test('[CP14] the wrangler.toml of a trial differs only in the limits, which the free plan refuses', () => {
  const options = { network: 'trade', authorityUrl: 'https://baton.example.org' }
  const { limits: _, ...free } = parse(wranglerConfig(options))
  expect(parse(wranglerConfig({ ...options, isTrial: true }))).toEqual(free)
})

test.each(CONFIGS)("[CP1] the wrangler.toml of %s says that the webhook's secret must be required", (_, config) => {
  expect(config).toMatch(/^# .*ALERT_WEBHOOK_SECRET.*`required`/m)
})

test('[CLI4] the unit of a node waits for its turn to stop, and systemd waits longer', () => {
  const unit = systemdUnit('trade', 'c1-n1')
  const seconds = (pattern: RegExp) => Number(pattern.exec(unit)?.[1])
  expect(seconds(/^TimeoutStopSec=(\d+)/m) - seconds(/^ExecStart=.* --stop-wait (\d+)s /m)).toBe(160)
})

test('[CP8, CP10] a wrangler.toml that may be for a Worker that exists does not say which jurisdiction was its first', () => {
  const options = { network: 'trade', authorityUrl: 'https://baton.example.org' }
  expect(parse(wranglerConfig(options)).vars).toEqual({ FIRST_JURISDICTION: 'none' })
  for (const config of [wranglerConfig({ ...options, name: 'earlier' }), read('wrangler.toml')])
    expect(parse(config).vars).toEqual({})
})

test('[CLI4] every unit starts Baton through a shell, by which SELinux lets it leave the domain of systemd', () => {
  const relay = relayUnit('trade', { host: '::', port: 7400 }, null)
  for (const unit of [controlPlaneUnit(null), controlPlaneUnit('trade'), systemdUnit('trade', 'c1-n1'), relay])
    expect(unit).toMatch(/^ExecStart=\/bin\/sh -c 'exec [^']+'\nSyslogIdentifier=baton/m)
})

test('miniflare is pinned to a stable version', () => {
  expect(manifest.optionalDependencies.miniflare).toMatch(/^\d+\.\d+\.\d+$/)
})

test('[CP6] the command and the manual name the newest glibc of which the program workerd has a symbol', () => {
  expect(page('docs/network/control-plane.md').text).toContain(`glibc ${GLIBC_MIN} or later`)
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
