/** `npm run dev`: the Worker of this checkout under `wrangler dev`, which reloads it after each edit, and a local network that uses it. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { batonScript } from '../src/platform/program/entry.ts'
import { Watchdog } from '../src/platform/program/watchdog.ts'

const ROOT = join(import.meta.dirname, '../..')
const FOLDER = 'data/dev'
const PORT = '8787'
const ADDRESS = `http://127.0.0.1:${PORT}`

const answers = () => fetch(`${ADDRESS}/healthz`, { signal: AbortSignal.timeout(2_000) }).then(Boolean, () => false)
if (await answers()) {
  console.error(`Another program answers at ${ADDRESS}. Stop it first.`)
  process.exit(1)
}

process.chdir(ROOT)
if (!existsSync(FOLDER)) {
  const layout = ['--network', 'dev', '--nodes-per-cluster', '2', '--preset', 'metro', '--authority-url', ADDRESS]
  execFileSync(process.execPath, [batonScript(), 'network', 'init', '--out', FOLDER, ...layout])
}
const variables = `${FOLDER}/.dev.vars`
const line = (name: string, file: string) =>
  `${name}='${JSON.stringify(JSON.parse(readFileSync(join(FOLDER, file), 'utf8')))}'\n`
writeFileSync(variables, line('GENESIS', 'genesis.json') + line('AUTHORITY_KEY', 'authority/authority.key.json'), {
  mode: 0o600,
})
console.log(`The network is in ${FOLDER}; delete that folder for a new one. Its console is at ${ADDRESS}/console/`)

const watchdog = new Watchdog()
const ended = Promise.withResolvers<void>()
let isEnding = false
function end(): void {
  isEnding = true
  ended.resolve()
}
/** In a group of its own, which the watchdog ends when this process does. */
function start(...words: string[]): ChildProcess {
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'inherit', 'inherit'], detached: true })
  watchdog.watch(-child.pid!)
  return child.once('exit', () => {
    if (!isEnding) process.exitCode = 1
    end()
  })
}
watchdog.start()
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, end)

const options = ['--ip', '127.0.0.1', '--port', PORT, '--env-file', variables, '--persist-to', `${FOLDER}/wrangler`]
start('node_modules/wrangler/bin/wrangler.js', 'dev', ...options, '--log-level', 'warn')
while (!isEnding && !(await answers())) await sleep(250)
if (!isEnding) {
  const nodes = start(batonScript(), 'network', 'run', FOLDER, '--no-control-plane')
  await Promise.all([once(nodes, 'exit'), ended.promise.then(() => nodes.kill())])
}
watchdog.stop()
