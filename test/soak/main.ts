/** `npm run soak`: runs networks of real processes through operations and faults, with an operator who knows only what Baton prints. */
import { spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { parseArgs } from 'node:util'
import { lockMachine } from '../checks/lock.ts'
import { toolEnvironment } from '../checks/tools.ts'
import { pairTable } from './pairs.ts'
import { writeProduct } from './product.ts'
import type { RunResult } from './run.ts'
import { parseScript, type Script, scriptText } from './script.ts'
import { checkScript, drawCopiesScript, drawScript, OPERATIONS } from './steps.ts'

const USAGE = `npm run soak -- [options] [SCRIPT …]

  --seed N       the first seed (default: a random one)
  --seeds N      how many (default: 1)
  --lines N      lines of each script (default: 12)
  --validator    a CometBFT validator in place of a ledger
  --copies       short scripts of lost and old disks, in at most four nodes; ignores --lines
  --at-once N    networks that run side by side; one of four members counts twice (default: 1)
  --print        print the scripts, and run nothing
  --no-shrink    after a failure, do not try a shorter script
  --dist FOLDER  test the folder dist of an installed package

It needs Linux, root, ip and nft.`

const text = { type: 'string' } as const
const flag = { type: 'boolean' } as const
const OPTIONS = {
  seed: text,
  seeds: text,
  lines: text,
  'at-once': text,
  dist: text,
  validator: flag,
  copies: flag,
  print: flag,
  'no-shrink': flag,
  help: flag,
}

interface Named {
  readonly name: string
  readonly script: Script
}

function readArguments() {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true })
  const number = (name: 'seed' | 'seeds' | 'lines' | 'at-once', otherwise: number) => {
    if (!/^[1-9]\d{0,9}$/.test(values[name] ?? '1')) throw new Error(`--${name} must be a whole number above 0`)
    return Number(values[name] ?? otherwise)
  }
  if (values.copies && values.validator) throw new Error('--copies needs a ledger, so it excludes --validator')
  const first = number('seed', randomInt(1, 2 ** 31))
  const drawn = (_: unknown, at: number): Named => ({
    name: `seed ${first + at}`,
    script: values.copies
      ? drawCopiesScript(first + at)
      : drawScript(first + at, number('lines', 12), values.validator === true),
  })
  const runs =
    positionals.length > 0
      ? positionals.map((name): Named => ({ name, script: parseScript(readFileSync(name, 'utf8')) }))
      : Array.from({ length: number('seeds', 1) }, drawn)
  for (const { script } of runs) checkScript(script)
  return { ...values, runs, atOnce: number('at-once', 1) }
}

/** The run has its own processes, mounts and loopback. They end with it, however it ends. */
async function play(script: Script, folder: string, product: string, label: string): Promise<RunResult> {
  writeFileSync(`${folder}.script`, `${scriptText(script)}\n`)
  const namespaces = ['--pid', '--mount', '--net', '--fork', '--mount-proc', '--kill-child']
  // As the first process, the shell collects the processes that have lost their parent.
  const command = [
    'sh',
    '-c',
    'umask 022; "$@"; exit',
    'sh',
    process.execPath,
    join(import.meta.dirname, 'run.ts'),
    product,
    folder,
  ]
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', 'unshare', ...namespaces, ...command], {
    env: { ...process.env, ...toolEnvironment(), NODE_COMPILE_CACHE: join(product, 'cache') },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  createInterface(child.stdout).on('line', (line) => console.log(`${label}${line}`))
  const [status] = await once(child, 'close')
  if (existsSync(`${folder}.json`)) return JSON.parse(readFileSync(`${folder}.json`, 'utf8'))
  return { lines: [], followed: [], violation: { rule: 'tester', message: `the run has ended with status ${status}` } }
}

/** The failed line, and of the earlier ones only the operations that last. */
function shortened({ layout, lines }: Script): Script {
  const lasting = lines.slice(0, -1).flatMap((line) => line.filter(({ name }) => OPERATIONS[name]?.lasts))
  return { layout, lines: [...lasting.map((step) => [{ ...step, after: 0 }]), ...lines.slice(-1)], follows: [] }
}

/** Too many nodes on the same cores would miss the times that the judge allows. */
async function sideBySide(runs: readonly Named[], places: number, work: (run: Named, at: number) => Promise<void>) {
  const running = new Set<Promise<void>>()
  let taken = 0
  for (const [at, run] of runs.entries()) {
    const needed = Math.ceil(Object.keys(run.script.layout.sizes).length / 2)
    while (taken > 0 && taken + needed > places) await Promise.race(running)
    taken += needed
    const ended: Promise<void> = work(run, at).then(() => {
      taken -= needed
      running.delete(ended)
    })
    running.add(ended)
  }
  await Promise.all(running)
}

async function main(options: ReturnType<typeof readArguments>): Promise<number> {
  await lockMachine('npm run soak')
  const root = mkdtempSync(join(tmpdir(), 'baton-soak-'))
  chmodSync(root, 0o755)
  process.umask(0o022)
  const product = join(root, 'product')
  await writeProduct(product, options.dist)
  const results: RunResult[] = []
  const reports: string[] = []
  let passedMs = 0
  const work = async ({ name, script }: Named, at: number) => {
    const [folder, label] = [join(root, `run-${at}`), options.atOnce > 1 ? `${at}|` : '']
    console.log(`${label}${name}: ${scriptText(script).split('\n')[0]}`)
    const began = performance.now()
    const result = await play(script, folder, product, label)
    results.push(result)
    if (result.violation === null) {
      rmSync(folder, { recursive: true })
      passedMs += performance.now() - began
      return console.log(`${label}${name} has passed; the passed runs add up to ${Math.floor(passedMs / 60_000)} min`)
    }
    const { rule, message } = result.violation
    console.log(`${label}FAILED (${rule}): ${message}`)
    const failed = { ...script, lines: script.lines.slice(0, result.lines.length) }
    const short = shortened(failed)
    const isShorter = !options['no-shrink'] && short.lines.flat().length < failed.lines.flat().length
    const repeats = isShorter && (await play(short, `${folder}-short`, product, label)).violation?.rule === rule
    reports.push(
      `✗ ${name} (${rule}): ${message}\nIts logs are in ${folder}. To repeat it, give this file to npm run soak:\n\n${scriptText(repeats ? short : failed)}\n`,
    )
  }
  await sideBySide(options.runs, options.atOnce, work)
  rmSync(reports.length === 0 ? root : product, { recursive: true })
  const followed = new Set(results.flatMap((result) => result.followed))
  console.log(
    [
      '',
      ...pairTable(results.map(({ lines }) => lines)),
      `Followed: ${[...followed].sort().join(', ')}`,
      '',
      ...reports,
    ].join('\n'),
  )
  console.log(`${results.length - reports.length} passed, ${reports.length} failed`)
  return reports.length === 0 ? 0 : 1
}

let options: ReturnType<typeof readArguments>
try {
  options = readArguments()
  if (process.getuid?.() !== 0 && !options.help && !options.print) throw new Error('the tester must run as root')
} catch (error) {
  console.error(`${(error as Error).message}\n\n${USAGE}`)
  process.exit(2)
}
if (options.help) console.log(USAGE)
else if (options.print) for (const { name, script } of options.runs) console.log(`# ${name}\n${scriptText(script)}\n`)
else process.exitCode = await main(options)
