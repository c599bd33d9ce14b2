/** SG6: the process of an engine is started again, and no other process is ended. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, symlinkSync, writeFileSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { checkProgram } from '../../../node-runtime/src/daemon/engines/cometbft/check-setup.ts'
import { engineProcessOf, programOf } from '../../../node-runtime/src/daemon/engines/cometbft/engine.ts'
import type { CometbftConfig } from '../../../node-runtime/src/daemon/engines/cometbft/kind.ts'
import { EngineProcess, endProcessesWith } from '../../../node-runtime/src/daemon/engines/cometbft/process.ts'
import { pidIn } from '../../../node-runtime/src/platform/program/pid-file.ts'
import { commandLine } from '../../../node-runtime/src/platform/program/process-of.ts'
import { killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-process-'))
  return () => rmSync(folder, { recursive: true })
})

/** A process with the arguments of that node's engine, which ends when its input does. */
async function engineOf(node: string): Promise<ChildProcess> {
  mkdirSync(join(folder, node), { recursive: true })
  const { mark } = engineProcessOf(join(folder, node))
  const child = spawn('/bin/sh', ['-c', 'echo; read -r _ || true', 'daemon', '--priv_validator_laddr', mark])
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  return child
}

/** Null for a process that has got no signal. */
async function signalOf(child: ChildProcess): Promise<string | null> {
  child.stdin!.end()
  if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
  return child.signalCode
}

/** Keeps the program running, and lists what is told about it. */
async function toldOf(program: string, ...args: string[]): Promise<readonly string[]> {
  const said: string[] = []
  const engine = new EngineProcess({
    ...engineProcessOf(folder),
    program,
    name: program,
    args,
    environment: process.env,
    prepare: () => undefined,
    started: () => said.push('started'),
    ended: (why) => said.push(why),
  })
  onTestFinished(() => engine.stop())
  await engine.start()
  return said
}

test.each([
  ['Usage:\\n\\033[31mUPGRADE NEEDED\\033[0m\\n', 'UPGRADE NEEDED'],
  ['Error: UPGRADE NEEDED\\nUsage:\\n  --home string\\n', 'Error: UPGRADE NEEDED'],
  ['started\\npanic: wrong hash\\n\\nmain.go:12\\n', 'panic: wrong hash'],
])('[SG6] a daemon that fails after %j is reported with its own reason', async (output, reason) => {
  const said = await toldOf('sh', '-c', `printf '${output}' >&2; exit 1`)
  await expect.poll(() => said[1]).toBe(`sh has ended with status 1: ${reason}`)
})

test('[SG6] a program that is just being written is started when it is whole', async () => {
  const program = join(folder, 'daemon')
  const file = openSync(program, 'w', 0o755)
  writeSync(file, '#!/bin/sh\nexec sleep 60\n')
  const said = await toldOf(program)
  closeSync(file)
  await expect.poll(() => said).toEqual([expect.stringContaining('cannot be started'), 'started'])
})

test('[SG6] a command ends all processes of its node, also through a symbolic link, and none of another node', async () => {
  const engines = [await engineOf('n1'), await engineOf('n1'), await engineOf('n2')]
  symlinkSync('n1', join(folder, 'link'))
  await endProcessesWith(engineProcessOf(join(folder, 'link')).mark)
  expect(await Promise.all(engines.map(signalOf))).toEqual(['SIGTERM', 'SIGTERM', null])
})

test('[SG6] a process that an operator has stopped stays so, also under the next node, until the operator starts it', async () => {
  const { stopFile, pidFile } = engineProcessOf(folder)
  const first = await toldOf('sleep', '60')
  const pid = pidIn(pidFile)!
  stopFile.write()
  await expect.poll(() => stopFile.isConfirmed(), { timeout: 10_000 }).toBe(true)
  expect([commandLine(pid), pidIn(pidFile), first]).toEqual([[], null, ['started']])
  const next = await toldOf('sleep', '60')
  expect(next).toEqual([])
  stopFile.remove()
  await expect.poll(() => next, { timeout: 10_000 }).toEqual(['started'])
})

test('killEngine spares a process that only has the id of an earlier engine', async () => {
  const engines = [await engineOf('n1'), await engineOf('n2')]
  for (const { pid } of engines) {
    writeFileSync(engineProcessOf(join(folder, 'n1')).pidFile, String(pid))
    killEngine(join(folder, 'n1'))
  }
  expect(await Promise.all(engines.map(signalOf))).toEqual(['SIGKILL', null])
})

test('[HO3] an engine starts and stops although its pid file cannot be written', async () => {
  mkdirSync(engineProcessOf(folder).pidFile)
  expect(await toldOf('sleep', '60')).toEqual(['started'])
})

test('the variables after `env` reach the daemon on a host without that program', async () => {
  const script = 'console.log(process.env.OPTION.replace("a=", ""))'
  expect(() =>
    checkProgram('/no/env', ['OPTION=a=--priv_validator_laddr', process.execPath, '-e', script, '--']),
  ).not.toThrow()
  expect(await toldOf('/no/env', 'OPTION=a', 'sleep', '60')).toEqual(['started'])
})

test.each([
  ['env DAEMON_NAME=gaiad cosmovisor run', 'cosmovisor'],
  ['env -u HOME gaiad', 'env'],
  ['gaiad start', 'gaiad'],
])('messages and checks take `%s` for the program %s', (line, name) => {
  const [program, ...args] = line.split(' ')
  expect(programOf({ program, args } as unknown as CometbftConfig)).toBe(name)
})
