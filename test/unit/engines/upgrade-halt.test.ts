import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { awaitedUpgrade } from '../../../node-runtime/src/daemon/engines/cometbft/upgrade-halt.ts'

function homeWith(plan: string): string {
  const home = mkdtempSync(join(tmpdir(), 'baton-home-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  mkdirSync(join(home, 'data'))
  writeFileSync(join(home, 'data/upgrade-info.json'), plan)
  return home
}

const PLAN = '{"name":"v2","time":"0001-01-01T00:00:00Z","height":500}'

test.each([
  [true, 'has stored the block of the upgrade', PLAN, 500, 500],
  [true, 'was last seen before that block', PLAN, 499, 498],
  [false, 'has executed that block with the new program', PLAN, 500, 501],
  [false, 'is far beyond it', PLAN, 900, 0],
  [false, 'is far before it', PLAN, 20, 20],
  [false, 'has a file that cannot be read', '{"name":', 500, 500],
])('[SG6] left alone is %s for a daemon that %s', async (isLeft, _, plan, stored, working) => {
  expect((await awaitedUpgrade({ home: homeWith(plan), stored, working, process: null })) !== null).toBe(isLeft)
})

test('[SG6] a daemon that its node has started itself is not left to a supervisor', async () => {
  const home = homeWith(PLAN)
  const daemon = spawn('sh', ['-c', 'echo; read line', home])
  onTestFinished(() => void daemon.kill('SIGKILL'))
  await once(daemon.stdout, 'data')
  const pidFile = join(home, 'engine.pid')
  const asked = (started: number) => {
    writeFileSync(pidFile, `${started}\n`)
    return awaitedUpgrade({ home, stored: 500, working: 500, process: { pidFile, mark: home } })
  }
  expect(await asked(daemon.pid!)).toBeNull()
  expect(await asked(process.pid)).toMatch(/upgrade "v2" at height 500.*baton cometbft restart/)
})
