/** For each test of a file that imports this: a validator with a remote signer, and the hosts to which it moves by the commands of the manual. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import { afterEach, beforeEach, expect } from 'vitest'
import type { NodeStatus } from '../../../node-runtime/src/api/node-service.ts'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { Watchdog } from '../../../node-runtime/src/platform/program/watchdog.ts'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { NodeProcess } from '../../../node-runtime/src/trial/local-network/node-process.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'
import { batonWithin } from '../e2e/command.ts'
import { ForgetfulSigner } from './forgetful-signer.ts'
import { VERSIONS } from './versions.ts'

export const SOON = { timeout: 60_000, interval: 500 }
export const NAMES = ['n1', 'n2', 'n3'] as const
export const OK = { status: 0 }

export interface Host {
  readonly process: NodeProcess
  readonly folder: string
  readonly config: string
  readonly api: string
}

let folder: string
export let chain: CometbftChain
let oldSigner: ForgetfulSigner
/** The old signer has signed last at `height`, and signs nothing above `heightMax`. */
let old: { height: number; heightMax: number; hasRefused: boolean }
let watchdog: Watchdog
let hosts: Host[]
let program: string
export const at = (...path: string[]) => join(folder, ...path)
export const baton = (...words: string[]) => batonWithin(SOON.timeout, ...words)

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-move-'))
  hosts = []
  watchdog = new Watchdog()
  watchdog.start()
})

afterEach(async ({ task }) => {
  for (const host of hosts) await lose(host)
  oldSigner?.stop()
  chain?.stop()
  watchdog.stop()
  if (task.result?.state === 'fail') console.log(`the logs are in ${folder}`)
  else rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
})

/** Types the command of a page that begins so, with the words of this test in place of those of the example. */
export function types(path: string, start: string, words: Readonly<Record<string, string>>, ...more: string[]) {
  const lines = shellBlocksOf(page(`docs/validator/${path}.md`).text).flatMap(({ text }) =>
    text.replaceAll('\\\n', '').split('\n'),
  )
  const line = lines.map((each) => each.trim()).find((each) => each.startsWith(`baton ${start}`))!
  const here: Readonly<Record<string, string>> = { '~/.gaia': chain.home('old').folder, gaiad: program, ...words }
  const [, ...typed] = line
    .split(/ +/)
    .map((word) => here[word] ?? (/^cluster(\/|$)|^next\./.test(word) ? at(word) : word))
  return baton(...typed, ...more)
}

/** `127.0.0.1:PORT`, with five free ports from there on. */
export async function address(): Promise<string> {
  const ports = await freePorts(5)
  return ports[4]! - ports[0]! === 4 ? `127.0.0.1:${ports[0]}` : address()
}

export const addresses = async () => [await address(), await address(), await address()]

/** Starts a chain in which the validator `c1` has a remote signer, which keeps `state.json`. */
export async function startChain(
  others: readonly string[],
  stateOf: (place: SignPlace) => object,
  daemon: string = VERSIONS[0].program,
): Promise<void> {
  program = daemon
  const validators = Object.fromEntries([['c1', ['old']], ...others.map((name) => [name, [name]])])
  chain = await CometbftChain.create(at('chain'), validators, 1_000, program)
  old = { height: 0, heightMax: Number.POSITIVE_INFINITY, hasRefused: false }
  oldSigner = new ForgetfulSigner(chain.home('old'), (place) => {
    old.hasRefused ||= place.height > old.heightMax
    if (old.hasRefused) return false
    old.height = place.height
    writeFileSync(at('state.json'), JSON.stringify(stateOf(place)))
    return true
  })
  chain.configure(chain.home('old'), { priv_validator_laddr: oldSigner.options[1]! })
  for (const { name } of chain.homes) chain.start(name)
  await chain.reaches('old', 2)
}

/** At the end of a height, so that the chain has every vote of the old signer. */
export async function stopOldSigner(): Promise<void> {
  old.heightMax = old.height
  await expect.poll(() => old.hasRefused, SOON).toBe(true)
}

export const oldKeyFile = () => join(chain.home('old').folder, 'config/priv_validator_key.json')

export function start(own: string, typed: string, environment: Record<string, string> = {}): Host {
  const config = join(own, 'baton.toml')
  const files = { node: own, folder: own, configFile: config, dataFolder: join(own, 'data') } as NodeFiles
  const process = new NodeProcess(files, {
    logFile: join(own, 'node.log'),
    environment,
    watchdog,
    onEvent() {},
    onDeath() {},
  })
  process.start()
  const host = { process, folder: own, config, api: typed.replace(/\d+$/, (port) => String(Number(port) + 1)) }
  hosts.push(host)
  return host
}

export async function lose({ process }: Host): Promise<void> {
  await process.kill()
  killEngine(process.files.dataFolder)
}

export const statusOf = async ({ api }: Host) => (await (await fetch(`http://${api}/v1/status`)).json()) as NodeStatus
export const logOf = (host: Host) => readFileSync(join(host.folder, 'node.log'), 'utf8')
const isReady = (host: Host) =>
  logOf(host).lastIndexOf('"engine-ready"') > logOf(host).lastIndexOf('"event":"engine-behind"')
export const allReady = (...some: Host[]) => expect.poll(() => some.every(isReady), SOON).toBe(true)

export async function masterAmong(some: readonly Host[]): Promise<Host> {
  let master: Host | undefined
  const look = async () => {
    const roles = await Promise.all(some.map(async (host) => (await statusOf(host)).role))
    master = some[roles.indexOf('master')]
    return master
  }
  await expect.poll(look, SOON).toBeDefined()
  return master!
}

export const adoptAt = ({ config }: Host, state = at('state.json')) =>
  types('remote-signers', 'cometbft adopt', { 'state.json': state, 'baton.toml': config }, '--yes')

/** The options of `release` that bring the sign states of these stopped hosts. */
export async function statesOf(some: readonly Host[]): Promise<string[]> {
  const options = []
  for (const { folder, config } of some) {
    writeFileSync(join(folder, 'state.json'), (await baton('cometbft', 'state', '--json', '--config', config)).output)
    options.push('--sign-state', join(folder, 'state.json'))
  }
  return options
}
