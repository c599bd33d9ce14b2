/** What members and their clients do with the chain: modules, members and payment runs. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { CONFIG, confirm, voteAt } from './host-operations.ts'
import type { OperationKind, Scene, Stage } from './kinds.ts'
import { within } from './process.ts'
import { CONTROL_PLANE, CommandFailed, NETWORK, type World } from './world.ts'

const PAYROLL = { lines: 150, paidFirst: 5, triesMax: 3 }
const STRANGER_CALLS = 6

export const LEDGER_OPERATIONS: Readonly<Record<string, OperationKind>> = {
  module: { targets: [], only: 'ledger', lasts: true, stages: newModule },
  /** A stranger calls the bugs of the module. */
  stranger: {
    targets: [],
    variants: ['loop', 'pattern', 'recursion', 'memory'],
    only: 'ledger',
    after: 'module',
    stages: stranger,
  },
  /** A client calls an action whose result depends on the memory of a node, and so on its restarts. */
  'cached-call': { targets: [], only: 'ledger', after: 'module', stages: cachedCall },
  member: { targets: [], only: 'ledger', lasts: true, stages: member },
  /** Finishes the last run of payments, and interrupts a new one. */
  payroll: { targets: [], only: 'ledger', lasts: true, stages: (scene) => [finishPayroll(scene), beginPayroll(scene)] },
}

function newModule({ world, hosts, clients }: Scene): readonly Stage[] {
  const name = `module-${world.nextNumber()}`
  const file = world.path(`${name}.mjs`)
  const source = readFileSync(join(import.meta.dirname, '../support/samples/soak-module.mjs'), 'utf8')
  writeFileSync(file, source.replace("'unnamed'", `'${name}'`))
  world.modules.push(file)
  const install = hosts.map((host) => () => world.mustOn(host, 'application', 'install', file, ...CONFIG))
  const isInForce = async () => (await clients!.call('which')) === name
  return [
    ...install,
    () => voteAt(world, (at) => ['application', 'vote', file, '--at', at], isInForce),
    // The first call fills the cache, and the next one makes it stale.
    async () => {
      for (const action of ['raise', 'charge', 'raise']) await clients!.call(action)
    },
  ]
}

function stranger({ clients, variant }: Scene): readonly Stage[] {
  return [() => Promise.all(Array.from({ length: STRANGER_CALLS }, () => clients!.callAsStranger(variant)))]
}

export function cachedCall({ world, clients }: Scene): readonly Stage[] {
  return [
    async () => {
      const call = { after: clients!.height, latest: Number.POSITIVE_INFINITY }
      world.unrepeatable.push(call)
      if ((await clients!.call('charge')) !== null && (await clients!.isServed())) call.latest = clients!.height
    },
  ]
}

/** A newcomer with one node is admitted as an observer. The next time, it is ejected. */
function member({ world }: Scene): readonly Stage[] {
  const guest = world.hosts.find(({ cluster }) => !world.founders.includes(cluster))
  // The manual asks for new backups after a change of the members.
  const forgetBackups = async () => {
    for (const host of world.hosts) host.backup = null
  }
  if (guest)
    return [
      ...change(world, ['eject', guest.cluster], guest.cluster, 'former').stages,
      () => world.remove(guest),
      forgetBackups,
    ]
  const cluster = `g${world.nextNumber()}`
  const [node, port] = [`${cluster}-n1`, world.nextPort()]
  const [folder, owner, file] = [world.path('nodes', node), `owners/${cluster}.json`, `${cluster}.member.json`]
  const create = async () => {
    mkdirSync(folder, { mode: 0o700 })
    const { publicKey } = await world.json<{ publicKey: string }>(
      'key',
      'create',
      '--out',
      join(folder, 'node.key.json'),
    )
    await world.must('key', 'create', '--out', owner)
    const described = [
      '--network',
      NETWORK,
      '--cluster',
      cluster,
      '--preset',
      'metro',
      '--node',
      `${node},z,127.0.0.1:${port},${publicKey}`,
    ]
    await world.must('member', 'create', ...described, '--owner-key', owner, '--out', file)
  }
  const admission = change(world, ['admit', file], cluster, 'observers')
  const start = async () => {
    await world.must('member', 'configure', ...admission.signed(), '--authority-url', CONTROL_PLANE, '--data', folder)
    const host = world.add({ node, cluster, site: 'z', folder, port })
    for (const module of world.modules) await world.mustOn(host, 'application', 'install', module, ...CONFIG)
    await host.start()
  }
  return [create, ...admission.stages, forgetBackups, start]
}

function change(world: World, what: readonly string[], cluster: string, standing: 'observers' | 'former') {
  const file = world.path(`change-${world.nextNumber()}.json`)
  const where = async () => ['--genesis', world.genesis, '--url', await world.urlOf()]
  const copies = world.founders.map((founder) => `${file}.${founder}`)
  let fingerprint = ''
  const signed = () => [file, '--fingerprint', fingerprint]
  const isMade = async () =>
    (await world.statuses()).some(({ members }) => members?.[standing].includes(cluster as never))
  const stages: readonly Stage[] = [
    async () => {
      const proposed = await world.json<{ fingerprint: string }>(
        'member',
        'propose',
        ...what,
        ...(await where()),
        '--out',
        file,
      )
      fingerprint = proposed.fingerprint
    },
    ...world.founders.map(
      (founder, at) => () => world.must('member', 'sign', ...signed(), ...world.asOwner(founder), '--out', copies[at]!),
    ),
    async () => {
      await world.must('member', 'submit', ...copies, ...(await where()))
      await confirm(`${cluster} is among the ${standing}`, isMade)
    },
  ]
  return { stages, signed }
}

function submit({ world }: Scene, file: string): readonly string[] {
  const urls = world.hosts.map(({ api }) => api).join()
  return ['submit', file, '--key', 'payer.json', '--per-transaction', '1', '--retry-for', '10', '--url', urls]
}

function beginPayroll(scene: Scene): Stage {
  const { world, clients } = scene
  return async () => {
    const [file, to] = [`payroll-${world.nextNumber()}.jsonl`, await clients!.newAccount()]
    const line = (_: unknown, at: number) =>
      JSON.stringify({ pay: { to: formatAccount(to), amount: 1, asset: clients!.asset, reference: `${file}/${at}` } })
    writeFileSync(world.path(file), Array.from({ length: PAYROLL.lines }, line).join('\n'))
    clients!.payroll = { file, to }
    const interrupt = new AbortController()
    let isOver = false
    const running = world
      .baton(submit(scene, file), { cwd: world.folder, signal: interrupt.signal })
      .finally(() => (isOver = true))
    await within(20_000, async () => isOver || (await clients!.balanceOf(to).catch(() => 0)) >= PAYROLL.paidFirst)
    interrupt.abort()
    await running
  }
}

/** Runs the same command again, as often as its advice is likely to be followed. */
export function finishPayroll(scene: Scene): Stage {
  const { world, clients } = scene
  return async () => {
    if (!clients?.payroll) return
    const { file, to } = clients.payroll
    for (let tries = 1; ; tries++) {
      const { status, text } = await world.baton(submit(scene, file))
      if (status === 0) break
      if (tries === PAYROLL.triesMax || !/again/.test(text))
        throw new CommandFailed(`baton submit has ended with status ${status}: ${text}`)
    }
    clients.payroll = null
    clients.expectBalance(to, PAYROLL.lines, `baton submit ${file} has ended with status 0`)
  }
}
