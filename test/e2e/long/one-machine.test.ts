/** Runs `docs/one-machine.md` and `docs/first-program.md` as a reader does: every command as printed, in order, in two terminals. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { blocksOf, page } from '../../tidy/markdown.ts'
import { printedUntil } from '../demo-process.ts'

const ROOT = join(import.meta.dirname, '../../..')
const PAGE = readFileSync(join(ROOT, 'docs/one-machine.md'), 'utf8')

let folder: string
let environment: NodeJS.ProcessEnv
let network: ChildProcess | undefined
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-one-machine-'))
  const baton = join(folder, 'baton')
  writeFileSync(baton, `#!/bin/sh\nexec "${process.execPath}" "${join(ROOT, 'node-runtime/src/cli/main.ts')}" "$@"\n`)
  chmodSync(baton, 0o755)
  environment = { ...process.env, PATH: `${folder}:${process.env.PATH}` }
})
afterEach(stopNetwork)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('the quickstart begins with a healthy network, and its commands and the first program work as printed', async () => {
  await follow('Start a network', 8)
  expect(bash('baton status').stdout).toSatisfy(isHealthy)
  await follow('Write and read', 8)
  const { text } = page('docs/first-program.md')
  const library = JSON.stringify(join(ROOT, 'node-runtime/src/client/index.ts'))
  writeFileSync(join(folder, 'pay.mts'), blocksOf(text, 'ts')[0]!.replace("'@baton/node/client'", library))
  expect(bash(`"${process.execPath}" pay.mts`)).toMatchObject({ stderr: '', stdout: blocksOf(text, 'text')[0] })
  await follow('Change the master', 8)
})

test('a network without a control plane is healthy', async () => {
  await follow('Without a control plane', 3)
  expect(bash('baton status').stdout).toSatisfy(isHealthy)
})

test('a network whose member wants no standby becomes ready too', async () => {
  bash('baton network init --network one --out one --layout custom --clusters c1 --sites x --nodes-per-cluster 1')
  await runUntilReady('baton network run one')
})

async function runUntilReady(command: string): Promise<void> {
  network = spawn('bash', ['-c', `exec ${command}`], { cwd: folder, env: environment })
  expect((await printedUntil(network, /^The network is /)).at(-1)).toBe('The network is ready.')
}

function isHealthy(stdout: string): boolean {
  return stdout.includes(' ok\n') && !stdout.includes('To do:')
}

/** @param nodes how many the network has */
async function follow(heading: string, nodes: number): Promise<void> {
  const section = PAGE.split(`\n## ${heading}\n`)[1]!.split('\n## ')[0]!
  const blocks = blocksOf(section, 'sh')
  expect(blocks.length).toBeGreaterThan(0)
  // A reader keeps the terminal, and so its variables.
  let terminal = ''
  for (const block of blocks) {
    const [before, running] = block.split(/^(?=baton network run)/m) as [string, string?]
    const { status, stdout, stderr } = bash(`${terminal}\n${before}`)
    expect(status, `${before}\n${stdout}${stderr}`).toBe(0)
    terminal += before.match(/^export .*$/gm)?.join('\n') ?? ''
    if (running === undefined) continue
    await runUntilReady(running)
    expect(standing()).toBe(nodes)
  }
}

/** How many nodes run and follow their master, or lead. */
function standing(): number {
  return bash('baton status').stdout.match(/ (master|standby|ordinary) /g)?.length ?? 0
}

function bash(script: string) {
  return spawnSync('bash', ['-euo', 'pipefail', '-c', script], { cwd: folder, encoding: 'utf8', env: environment })
}

async function stopNetwork(): Promise<void> {
  if (network === undefined || network.exitCode !== null) return
  const ended = once(network, 'exit')
  network.kill('SIGTERM')
  await ended
}
