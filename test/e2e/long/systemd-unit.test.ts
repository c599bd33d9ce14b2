/** systemd's own tools check the unit that `baton network init` writes. `.ci/run` installs them. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { relayUnit } from '../../../node-runtime/src/daemon/links/relay/server/unit.ts'
import { systemdUnit } from '../../../node-runtime/src/platform/program/systemd-unit.ts'

const UNIT = systemdUnit('trade', 'c1-n1')
/** Of 100: 0 is a service that may do nothing, 96 one without any restriction. */
const EXPOSURE_MAX = 30

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-unit-'))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function run(command: string, ...options: string[]): { readonly status: number | null; readonly said: string } {
  const { status, stdout, stderr, error } = spawnSync(command, options, { encoding: 'utf8' })
  if (error !== undefined) throw error
  return { status, said: `${stdout}${stderr}` }
}

/** @returns the path of the unit */
function written(name: string, text: string): string {
  const file = join(folder, `${name}.service`)
  writeFileSync(file, text)
  return file
}

test('[CLI4] systemd accepts the unit of a node, and that of a relay, without a warning', () => {
  const relay = relayUnit('trade', { host: '::', port: 7400 }, { host: '127.0.0.1', port: 7401 })
  for (const file of [written('baton', UNIT), written('baton-relay', relay)]) {
    expect(run('systemd-analyze', 'verify', '--man=no', file)).toEqual({ status: 0, said: '' })
  }
})

test('[CLI4] the service of a node is restricted to what it needs', () => {
  const file = written('baton', UNIT)
  const { status, said } = run('systemd-analyze', 'security', '--offline=true', `--threshold=${EXPOSURE_MAX}`, file)
  expect(status, said).toBe(0)
})

test('[CLI4] the command at the head of the unit creates the user, and can be repeated', () => {
  const command = /^# +(systemd-sysusers) (--inline) '(.*)'$/m.exec(UNIT)!
  mkdirSync(join(folder, 'etc'))
  for (const _ of ['first', 'again']) {
    expect(run(command[1]!, `--root=${folder}`, command[2]!, command[3]!)).toMatchObject({ status: 0 })
  }
  expect(readFileSync(join(folder, 'etc/passwd'), 'utf8')).toMatch(/^baton:.*:\/(?:usr\/)?s?bin\/nologin$/m)
})
