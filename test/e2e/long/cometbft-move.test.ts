/**
 * A validator comes from a remote signer, and its hosts are looked after, by the commands of docs/remote-signers.md, signers-apart.md and
 * validator-hosts.md. The old signer is a small one of the tests, which writes its sign state as Horcrux or tmkms does.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { NodeStatus } from '../../../node-runtime/src/api/node-service.ts'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { NodeProcess } from '../../../node-runtime/src/trial/local-network/node-process.ts'
import { Watchdog } from '../../../node-runtime/src/trial/local-network/watchdog.ts'
import { batonWithin } from '../../support/e2e/command.ts'
import { ForgetfulSigner } from '../../support/engines/forgetful-signer.ts'
import { VERSIONS } from '../../support/engines/versions.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'

const SOON = { timeout: 60_000, interval: 500 }
const NAMES = ['n1', 'n2', 'n3'] as const
const OLD_TOKEN = 'cluster/owners/operator.token'
const OK = { status: 0 }
const { program } = VERSIONS[0]

interface Host {
  readonly process: NodeProcess
  readonly folder: string
  readonly config: string
  readonly api: string
}

let folder: string
let chain: CometbftChain
let oldSigner: ForgetfulSigner
/** The old signer has signed last at `height`, and signs nothing above `heightMax`. */
let old: { height: number; heightMax: number; hasRefused: boolean }
let watchdog: Watchdog
let hosts: Host[]
let daemons: Map<string, ChildProcess>
let supervisor: NodeJS.Timeout | undefined
const at = (...path: string[]) => join(folder, ...path)
const baton = (...words: string[]) => batonWithin(SOON.timeout, ...words)

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-move-'))
  hosts = []
  daemons = new Map()
  watchdog = new Watchdog()
  watchdog.start()
})

afterEach(async ({ task }) => {
  clearInterval(supervisor)
  for (const host of hosts) await lose(host)
  for (const daemon of daemons.values()) daemon.kill('SIGKILL')
  oldSigner?.stop()
  chain?.stop()
  watchdog.stop()
  if (task.result?.state === 'fail') console.log(`the logs are in ${folder}`)
  else rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
})

/** Types the command of a page that begins so, with the words of this test in place of those of the example. */
function types(path: string, start: string, words: Readonly<Record<string, string>>, ...more: string[]) {
  const lines = shellBlocksOf(page(`docs/${path}.md`).text).flatMap(({ text }) =>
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
async function address(): Promise<string> {
  const ports = await freePorts(5)
  return ports[4]! - ports[0]! === 4 ? `127.0.0.1:${ports[0]}` : address()
}

const addresses = async () => [await address(), await address(), await address()]

/** Starts a chain in which the validator `c1` has a remote signer, which keeps `state.json`. */
async function startChain(others: readonly string[], stateOf: (place: SignPlace) => object): Promise<void> {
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
async function stopOldSigner(): Promise<void> {
  old.heightMax = old.height
  await expect.poll(() => old.hasRefused, SOON).toBe(true)
}

const oldKeyFile = () => join(chain.home('old').folder, 'config/priv_validator_key.json')

function start(own: string, typed: string): Host {
  const config = join(own, 'baton.toml')
  const files = { node: own, folder: own, configFile: config, dataFolder: join(own, 'data') } as NodeFiles
  const process = new NodeProcess(files, {
    logFile: join(own, 'node.log'),
    environment: {},
    watchdog,
    onEvent() {},
    onDeath() {},
  })
  process.start()
  const host = { process, folder: own, config, api: typed.replace(/\d+$/, (port) => String(Number(port) + 1)) }
  hosts.push(host)
  return host
}

async function lose({ process }: Host): Promise<void> {
  await process.kill()
  killEngine(process.files.dataFolder)
}

const statusOf = async ({ api }: Host) => (await (await fetch(`http://${api}/v1/status`)).json()) as NodeStatus
const logOf = (host: Host) => readFileSync(join(host.folder, 'node.log'), 'utf8')
const isReady = (host: Host) =>
  logOf(host).lastIndexOf('"engine-ready"') > logOf(host).lastIndexOf('"event":"engine-behind"')
const allReady = (...some: Host[]) => expect.poll(() => some.every(isReady), SOON).toBe(true)

async function masterAmong(some: readonly Host[]): Promise<Host> {
  let master: Host | undefined
  const look = async () => {
    const roles = await Promise.all(some.map(async (host) => (await statusOf(host)).role))
    master = some[roles.indexOf('master')]
    return master
  }
  await expect.poll(look, SOON).toBeDefined()
  return master!
}

const adoptAt = ({ config }: Host, state = at('state.json')) =>
  types('remote-signers', 'cometbft adopt', { 'state.json': state, 'baton.toml': config }, '--yes')

function replace(lost: string, host: string, sibling: string, ...more: string[]) {
  const words = { n2: lost, 'val4.example.org': host, 'n1/baton.toml': sibling }
  return types('validator-hosts', 'cometbft replace-host', words, '--out', at('new'), '--yes', ...more)
}

function operate({ api }: Host, token: string, ...words: string[]) {
  return baton(...words, '--authority-url', `http://${api}`, '--token', at(token))
}

test('[CLI27, SG3, SG6, MJ1] from Horcrux, in a chain that needs the vote: a snapshot, a lost host, and the way back', {
  timeout: 400_000,
}, async () => {
  await startChain(['v2'], ({ height, round, step }) => {
    return {
      height: `${height}`,
      round: `${round}`,
      step: SIGN_STEPS.indexOf(step) + 1,
      nonce_public: null,
      signbytes: '00',
    }
  })
  const typed = await addresses()
  const words = { 'consensus.key': oldKeyFile(), 'val1.example.org,val2.example.org,val3.example.org': typed.join() }
  expect(await types('remote-signers', 'cometbft init', words)).toMatchObject({ ...OK, errors: '' })
  const first = NAMES.map((name, index) => start(at('cluster/nodes', name), typed[index]!))
  await allReady(...first)
  await stopOldSigner()
  await expect.poll(async () => adoptAt(await masterAmong(first)), SOON).toMatchObject(OK)
  await chain.allVote('v2')

  const master = await masterAmong(first)
  const other = first.find((host) => host !== master)!
  const onDaemon = (verb: string, { config }: Host) =>
    types('validator-hosts', `cometbft ${verb}`, { 'baton.toml': config })
  expect((await onDaemon('stop', master)).errors).toContain('is master')
  expect(await onDaemon('stop', other)).toMatchObject(OK)
  cpSync(join(other.folder, 'engine/data'), at('snapshot'), { recursive: true })
  await expect.poll(async () => (await statusOf(other)).engine?.problem, SOON).toContain('an operator has stopped it')
  expect(await onDaemon('start', other)).toMatchObject(OK)
  await allReady(other)

  const remaining = first.filter((host) => host !== other)
  const nameOf = (host: Host) => NAMES[first.indexOf(host)]!
  for (const path of ['baton.toml', 'genesis.json', 'engine/config'])
    cpSync(join(master.folder, path), at('copy', path), { recursive: true })
  const next = await address()
  expect((await replace(nameOf(other), next, at('copy/baton.toml'))).errors).toContain('still runs')
  await lose(other)
  const mistyped = await replace(nameOf(remaining.find((host) => host !== master)!), next, at('copy/baton.toml'))
  expect([mistyped.errors, existsSync(at('new'))]).toEqual([expect.stringContaining('only 1 of the 3'), false])
  const replaced = await replace(nameOf(other), next, at('copy/baton.toml'))
  expect(replaced).toMatchObject({
    ...OK,
    output: expect.stringMatching(/put \w{40} in place of \w{40} in their private/),
  })
  other.process.start()
  await expect.poll(() => logOf(other), SOON).toContain('revoked')
  await lose(other)
  cpSync(at('snapshot'), at('new/engine/data'), { recursive: true })
  expect(await baton('config', 'check', at('new/baton.toml'))).toMatchObject(OK)
  const fresh = start(at('new'), next)
  await allReady(fresh)
  await expect
    .poll(() => operate(master, OLD_TOKEN, 'switchover', 'validator', '--to', nameOf(other)), SOON)
    .toMatchObject(OK)
  await chain.allVote('v2')
  expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])

  const running = [...remaining, fresh]
  const last = await masterAmong(running)
  await Promise.all(running.map(lose))
  const { output } = await baton('cometbft', 'release', '--config', last.config, '--yes')
  expect(output).toContain(`this host: ${join(last.folder, 'validator.key.json')}`)
  expect(output.match(/127.0.0.1: the file that engine.key of n\d names/g)).toHaveLength(2)
})

test('[CLI27, SG3, MJ1, ID8] from tmkms to signers apart from their daemons: a lost master, and new certificates', {
  timeout: 400_000,
}, async () => {
  await startChain(['v2', 'v3', 'v4'], ({ height, round, step }) => {
    return { height: `${height}`, round: `${round}`, step: SIGN_STEPS.indexOf(step), block_id: null }
  })
  const seed = Buffer.from(JSON.parse(readFileSync(oldKeyFile(), 'utf8')).priv_key.value, 'base64')
  writeFileSync(at('consensus.key'), seed.toString('base64', 0, 32))
  const [typed, apart] = [await addresses(), await addresses()]
  const words = {
    'sign1.example.org,sign2.example.org,sign3.example.org': typed.join(),
    '10.8.0.1,10.8.0.2,10.8.0.3': apart.join(),
  }
  const init = await types('signers-apart', 'cometbft init', words, '--key', at('consensus.key'))
  expect(init).toMatchObject({ ...OK, errors: '' })
  // As chain.service does.
  supervisor = setInterval(() => {
    for (const name of NAMES.filter((each) => daemons.get(each)?.exitCode !== null))
      daemons.set(name, spawn(program, ['start', '--home', at('cluster/daemons', name)], { stdio: 'ignore' }))
  }, 1_000)
  const first = NAMES.map((name, index) => start(at('cluster/nodes', name), typed[index]!))
  await allReady(...first)
  cpSync(at('state.json'), at('early.json'))
  const tooEarly = async () => (await adoptAt(await masterAmong(first), at('early.json'))).errors
  await expect.poll(tooEarly, SOON).toContain('the validator has signed height')
  await stopOldSigner()
  await expect.poll(async () => adoptAt(await masterAmong(first)), SOON).toMatchObject(OK)
  await chain.allVote('v2')

  const lost = await masterAmong(first)
  const index = first.indexOf(lost)
  const remaining = first.filter((host) => host !== lost)
  await lose(lost)
  await chain.allVote('v2')
  const next = await address()
  expect(await replace(NAMES[index]!, next, remaining[0]!.config, '--daemon', apart[index]!)).toMatchObject(OK)

  const certificate = { 'node.certificate.jws': at('new/node.certificate.jws') }
  const changes = ['--owner-changes', at('new/data/notices.jws')]
  expect(await types('validator-hosts', 'node certify', certificate, ...changes)).toMatchObject(OK)
  expect(await types('validator-hosts', 'key install', { 'baton.toml': at('new/baton.toml') })).toMatchObject(OK)
  expect(await types('validator-hosts', 'operator create', {})).toMatchObject(OK)
  const oldToken = { 'TOKEN-ID': /\(id (\S+)\)/.exec(init.output)![1]!, 'val1.example.org:7101': remaining[0]!.api }
  expect(await types('validator-hosts', 'operator revoke', oldToken)).toMatchObject(OK)
  const fresh = start(at('new'), next)
  await allReady(fresh)
  expect((await operate(fresh, OLD_TOKEN, 'explain', 'validator')).errors).toContain('revoked')
  expect(await operate(fresh, 'next.token', 'explain', 'validator')).toMatchObject(OK)
  // Only with the new host are two of three left.
  await expect.poll(() => logOf(fresh), SOON).toContain('arbiter-reseated')
  await lose(await masterAmong(remaining))
  await chain.allVote('v2')
  expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])
})
