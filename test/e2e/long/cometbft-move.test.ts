/**
 * A validator comes from a remote signer, and its hosts are looked after, by the commands of docs/validator/remote-signers.md, signers-apart.md and
 * validator-hosts.md. The old signer is a small one of the tests, which writes its sign state as Horcrux or tmkms does.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SIGN_STEPS } from '@baton/shared/formats/log/sign-state'
import { expect, onTestFinished, test } from 'vitest'
import {
  address,
  addresses,
  adoptAt,
  allReady,
  at,
  baton,
  chain,
  type Host,
  logOf,
  lose,
  masterAmong,
  NAMES,
  OK,
  oldKeyFile,
  SOON,
  start,
  startChain,
  statesOf,
  statusOf,
  stopOldSigner,
  types,
} from '../../support/engines/move.ts'
import { VERSIONS } from '../../support/engines/versions.ts'

const OLD_TOKEN = 'cluster/owners/operator.token'
const { program } = VERSIONS[0]

/** The owner's command and, if that succeeds, the one on the new host. */
async function replace(lost: string, host: string, sibling: string, ...more: string[]) {
  const words = { n2: lost, 'val4.example.org': host, 'n1/baton.toml': sibling, 'n2.token': at('ticket') }
  const replaced = await types('validator-hosts', 'node replace', words, '--yes', ...more)
  if (replaced.status !== 0) return replaced
  const onHost = { ...words, 'val4.example.org': '127.0.0.1', '/var/lib/baton/n2': at('new') }
  expect(await types('validator-hosts', 'join', onHost)).toMatchObject(OK)
  expect(existsSync(at('ticket'))).toBe(false)
  return replaced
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
  expect([mistyped.errors, existsSync(at('ticket'))]).toEqual([expect.stringContaining('only 1 of the 3'), false])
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
  const states = await statesOf(running.filter((host) => host !== last))
  const { output } = await baton('cometbft', 'release', '--config', last.config, '--yes', ...states)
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
  const init = await types('signers-apart', 'cometbft init', words, '--key', at('consensus.key'), '--whole-key')
  expect(init).toMatchObject({ ...OK, errors: '' })
  // As chain.service does.
  const daemons = new Map<string, ChildProcess>()
  const supervisor = setInterval(() => {
    for (const name of NAMES.filter((each) => daemons.get(each)?.exitCode !== null))
      daemons.set(name, spawn(program, ['start', '--home', at('cluster/daemons', name)], { stdio: 'ignore' }))
  }, 1_000)
  onTestFinished(() => {
    clearInterval(supervisor)
    for (const daemon of daemons.values()) daemon.kill('SIGKILL')
  })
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
