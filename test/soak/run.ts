/** `run.ts PRODUCT FOLDER` plays the script in `FOLDER.script`, and writes `FOLDER.json`. `main.ts` starts it in namespaces of its own. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Clients } from './clients.ts'
import { FAULTS } from './faults.ts'
import type { Scene, Stage } from './kinds.ts'
import { finishPayroll } from './ledger-operations.ts'
import { Operator } from './operator.ts'
import { say, system } from './process.ts'
import { Product } from './product.ts'
import { lineText, parseScript, type Step } from './script.ts'
import { OPERATIONS } from './steps.ts'
import { Validator } from './validator.ts'
import { ReportedFork, type Rule, Violation } from './violation.ts'
import { World } from './world.ts'

export interface RunResult {
  /** For each line that has begun, the steps that took place. */
  readonly lines: readonly (readonly string[])[]
  readonly followed: readonly string[]
  readonly violation: { readonly rule: Rule | 'tester'; readonly message: string } | null
}

const TRIES_MAX = 3
const INSTALLED_NODES = '/var/lib/baton'

// Outside its namespaces, the mounts of a run would outlast it.
if (process.ppid !== 1) throw new Error('start the tester with npm run soak')
// `baton status` also looks for the nodes of this machine.
if (existsSync(INSTALLED_NODES)) system('mount', '-t', 'tmpfs', 'tmpfs', INSTALLED_NODES)

const [product, folder] = process.argv.slice(2) as [string, string]
const script = parseScript(readFileSync(`${folder}.script`, 'utf8'))
process.env.XDG_STATE_HOME = `${folder}/state`
system('ip', 'link', 'set', 'lo', 'up')
const world = new World(folder, script.layout, new Product(product))
const operator = new Operator(world, async () => (await (clients ?? validator)?.isServed()) === true)
const lines: string[][] = []
let clients: Clients | null = null
let validator: Validator | null = null
/** Other steps or a fault may make a command fail. */
let isDisturbed = false

async function sceneOf({ target, variant }: Pick<Step, 'target' | 'variant'>): Promise<Scene> {
  const wait = () => (isDisturbed ? '20s' : '90s')
  return { world, clients, hosts: await world.resolve(target), cluster: target.slice(0, 2), variant, wait }
}

interface Unfinished {
  /** From the one that has failed on. */
  readonly stages: readonly Stage[]
  readonly error: string
}

async function runStages(stages: readonly Stage[]): Promise<Unfinished | null> {
  for (const [at, stage] of stages.entries()) {
    try {
      await stage()
    } catch (error) {
      if (error instanceof Violation || error instanceof ReportedFork) throw error
      const { message } = error as Error
      say(`  ${message.replaceAll('\n', ' | ')}`)
      return { stages: stages.slice(at), error: message }
    } finally {
      world.touch()
    }
  }
  return null
}

/** A stage may fail beside other steps. Otherwise its error or the diagnosis must give the operator something to do. */
async function finish(unfinished: Unfinished | null, hasExcuse: boolean): Promise<void> {
  for (let [left, tries] = [unfinished, 0]; ; left = await runStages(left.stages)) {
    const before = operator.stepsDone
    if (left !== null) operator.readError(left.error)
    await operator.makeWell()
    if (left === null) return
    if (++tries > TRIES_MAX) throw new Violation('command', `after ${TRIES_MAX} repairs, ${left.error}`)
    if (operator.stepsDone === before && !(hasExcuse && left === unfinished))
      throw new Violation('command', `in a network that is well, ${left.error}`)
  }
}

async function play(line: readonly Step[]): Promise<void> {
  const happened: string[] = []
  lines.push(happened)
  isDisturbed = line.length > 1
  const begun = line.map(async (step) => {
    await sleep(1_000 * step.after)
    const [scene, fault] = [await sceneOf(step), FAULTS[step.name]]
    say(`  ${step.name} begins${step.target.includes('/') ? ` on ${scene.hosts[0]!.name}` : ''}`)
    world.touch()
    if (fault === undefined || (await fault.inject(scene))) happened.push(step.name)
    return fault === undefined ? runStages(OPERATIONS[step.name]!.stages(scene)) : null
  })
  const unfinished = (await Promise.all(begun)).filter((one) => one !== null)
  isDisturbed = false
  for (const one of unfinished.length === 0 ? [null] : unfinished) await finish(one, line.length > 1)
  await (clients ?? validator)!.audit()
  for (const call of world.unrepeatable) call.latest = Math.min(call.latest, clients!.height)
}

async function playAll(): Promise<void> {
  await world.found(async (nodes) => {
    if (script.layout.isValidator) validator = await Validator.create(world, nodes)
  })
  await world.controlPlane.start()
  await Promise.all(world.hosts.map((host) => host.start()))
  world.touch()
  if (validator === null) clients = await Clients.start(world)
  await operator.makeWell()
  for (const line of script.lines) {
    say(lineText(line))
    await play(line)
  }
  await finish(await runStages([finishPayroll(await sceneOf({ target: '', variant: '' }))]), false)
  await clients?.audit()
  const missing = script.follows.filter((step) => !operator.followed.has(step))
  if (missing.length > 0) throw new Violation('remedy', `the operator was never told to ${missing.join(', ')}`)
}

const violation = await playAll().then(
  () => null,
  (error: Error): RunResult['violation'] => {
    if (error instanceof Violation) return { rule: error.rule, message: error.message }
    if (!(error instanceof ReportedFork)) return { rule: 'tester', message: error.stack! }
    say(`the run ends early: ${error.message}`)
    return null
  },
)
if (violation !== null && world.hosts.length > 0) {
  const { text } = await world.baton(['status', '--url', await world.urlOf()])
  writeFileSync(`${folder}.status`, `${text}\n\n${JSON.stringify(await world.statuses(), null, 1)}`)
}
writeFileSync(
  `${folder}.json`,
  JSON.stringify({ lines, followed: [...operator.followed], violation } satisfies RunResult),
)
// The end of the namespaces ends all processes and mounts.
process.exit(0)
