/** Maintenance of hosts and clusters, by the commands of the manual. */
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { VERSION } from '../../node-runtime/src/platform/program/version.ts'
import { findCopies } from './copies.ts'
import type { Host } from './host.ts'
import type { OperationKind, Scene, Stage } from './kinds.ts'
import { get, run, within } from './process.ts'
import { Violation } from './violation.ts'
import { CONTROL_PLANE, CommandFailed, type World } from './world.ts'

export const CONFIG = ['--config', 'baton.toml']
/** The launcher starts Node once more, and the uptime counts from then. */
const LAUNCH_MS_MAX = 5_000
const EFFECT_MS_MAX = 30_000
/** The clients make about four blocks in a second. */
const VOTE_AHEAD = 50
const KEEP = 2

export const HOST_OPERATIONS: Readonly<Record<string, OperationKind>> = {
  backup: {
    targets: ['node', 'cluster'],
    lasts: true,
    stages: ({ world, hosts }) => hosts.map((host) => backup(world, host)),
  },
  restore: { targets: ['node'], after: 'backup', stages: restore },
  /** The daily job runs until it has replaced all of its backups. */
  rotate: {
    targets: ['node', 'cluster'],
    only: 'ledger',
    lasts: true,
    stages: ({ world, hosts }) => hosts.flatMap((host) => Array.from({ length: KEEP }, () => dailyBackup(world, host))),
  },
  rebuild: { targets: ['node'], stages: (scene) => [whileStopped(scene, (host) => rebuild(scene.world, host))] },
  roll: { targets: ['cluster'], stages: (scene) => [roll(scene)] },
  switchover: { targets: ['cluster'], stages: switchover },
  retention: {
    targets: ['node', 'cluster'],
    variants: ['10s', 'everywhere', '40s', 'off'],
    only: 'ledger',
    lasts: true,
    stages: retention,
  },
  archive: {
    targets: ['node', 'cluster'],
    only: 'ledger',
    lasts: true,
    stages: (scene) =>
      reconfigure(scene, {
        'archive.folder': scene.world.mountShare(),
        'archive.every': '4s',
        'archive.from': undefined,
      }),
  },
  upgrade: { targets: [], only: 'ledger', isAlone: true, lasts: true, stages: upgrade },
  policy: { targets: ['cluster'], stages: policy },
  key: { targets: ['node'], stages: (scene) => certify(scene, true) },
  certificate: { targets: ['node'], stages: (scene) => certify(scene, false) },
  'new-host': { targets: ['node'], only: 'ledger', lasts: true, stages: newHost },
}

/** A command has said that it is done. Beside a fault, the stage is repeated. */
export async function confirm(what: string, holds: () => unknown): Promise<void> {
  if (!(await within(EFFECT_MS_MAX, holds))) throw new CommandFailed(`it is not so that ${what}`)
}

export function backup(world: World, host: Host): Stage {
  return async () => {
    const folder = world.path('backups', `${host.name}-${world.nextNumber()}`)
    await world.mustOn(host, 'backup', ...CONFIG, '--out', folder)
    const { status, text } = await world.baton(['verify', folder, '--genesis', world.genesis])
    // The manual names the cases in which the state of a backup is only partly proven.
    if (status !== 0 && !/^partly proven/m.test(text))
      throw new Violation('command', `a new backup is not valid: ${text}`)
    host.backup = folder
  }
}

export function dailyBackup(world: World, host: Host): Stage {
  return () =>
    host.maintain(async () => {
      host.series = world.path('backups', `daily-${host.name}`)
      await world.mustOn(host, 'backup', ...CONFIG, '--out', host.series, '--keep', String(KEEP), '--max-age', '2d')
      host.backup = host.dailyBackups.at(-1)!
    })
}

function rebuild(world: World, host: Host): Promise<unknown> {
  return world.mustOn(host, 'rebuild', '--yes', ...CONFIG)
}

function whileStopped({ world, hosts, wait }: Scene, work: (host: Host) => Promise<unknown>): Stage {
  const host = hosts[0]!
  return () =>
    host.maintain(async () => {
      if (!world.hosts.includes(host)) return
      await world.mustOn(host, 'can-stop', '--wait', wait())
      await host.stop()
      try {
        await work(host)
      } finally {
        await host.start()
      }
    })
}

/** What another program has filled the old one with is gone too. */
export function newDisk(world: World, host: Host): void {
  for (const fault of world.faults) if (fault.act === 'free-space' && fault.hosts.includes(host)) world.undo(fault)
  host.emptyDisk()
  world.copies = findCopies(world)
}

function restore(scene: Scene): readonly Stage[] {
  const { world, hosts } = scene
  const host = hosts[0]!
  // A change of the members beside this step forgets the backups.
  let folder = ''
  const choose = async () => {
    if (host.backup === null) await backup(world, host)()
    folder = host.backup!
  }
  const putBack = async () => {
    newDisk(world, host)
    try {
      host.fillDisk(host.backup ?? folder)
    } catch (cause) {
      host.emptyDisk()
      throw new CommandFailed(`the backup cannot be copied: ${cause}`)
    }
  }
  const replaceDatabase = async () => {
    await rebuild(world, host)
    const copy = ['cp', join(folder, 'node.db'), host.data]
    if ((await run(copy, host.user)).status === 0) return
    rmSync(join(host.data, 'node.db'), { force: true })
    throw new CommandFailed('the backup cannot be copied')
  }
  // The data folder of a validator may have its key.
  return [choose, whileStopped(scene, world.layout.isValidator ? replaceDatabase : putBack)]
}

/** @param before changes a host before its restart */
function roll({ world, cluster, wait }: Scene, more: readonly string[] = [], before?: (host: Host) => void): Stage {
  const [since, began] = [new Date().toISOString(), performance.now()]
  return async () => {
    const asks = world.path(`roll-${world.nextNumber()}`)
    mkdirSync(asks)
    const ssh = `cd ${asks}; touch "$BATON_NODE"; while [ -e "$BATON_NODE" ]; do sleep 0.2; done; [ ! -e "$BATON_NODE.gone" ]`
    const options = ['--command', ssh, '--hold', '2s', '--wait', wait(), '--since', since, ...more]
    let isOver = false
    const rolling = world.must('roll', cluster, ...options, ...(await world.asOperator(cluster)))
    const over = () => (isOver = true)
    rolling.then(over, over)
    const restarted: Host[] = []
    for (; !isOver; await sleep(100)) {
      const name = readdirSync(asks).find((one) => !one.endsWith('.gone'))
      if (name === undefined) continue
      const host = world.hostsOf(cluster).find((one) => one.name === name)
      // A node that was restarted with a typo is worse than before.
      const worse = restarted.find((other) => other.readTypo !== null)
      if (worse)
        throw new Violation('command', `the roll goes on to ${name}, although ${worse.name} has come back worse`)
      await host?.maintain(async () => {
        if (!world.hosts.includes(host)) return
        restarted.push(host)
        before?.(host)
        await host.restart()
      })
      // As ssh does, the command fails for a host that is switched off for good.
      if (!restarted.includes(host!)) writeFileSync(join(asks, `${name}.gone`), '')
      rmSync(join(asks, name))
    }
    await rolling
    const missed = world
      .hostsOf(cluster)
      .find((host) => host.startedAt < began - LAUNCH_MS_MAX && !world.isRetired(host))
    if (missed) throw new Violation('command', `the roll is done, and has not restarted ${missed.name}`)
  }
}

function reconfigure(scene: Scene, settings: Host['settings']): readonly Stage[] {
  scene.world.hasHadRetention ||= settings['history.keep'] !== undefined
  for (const host of scene.hosts) host.configure(settings)
  const { world, cluster, hosts } = scene
  // `baton roll` is for whole clusters, and refuses one that needs both of its nodes.
  const isByHand = hosts.length === 1 || (world.layout.durability === 'required' && world.hostsOf(cluster).length === 2)
  const restart = (host: Host) => () => host.maintain(async () => world.hosts.includes(host) && host.restart())
  return isByHand ? hosts.map(restart) : [roll(scene)]
}

/** `everywhere`: all founders drop old blocks, so a node with an empty disk must take the state of a peer. */
function retention(scene: Scene): readonly Stage[] {
  const { world, variant } = scene
  if (variant !== 'everywhere') return reconfigure(scene, { 'history.keep': variant === 'off' ? undefined : variant })
  return world.founders.flatMap((cluster) =>
    retention({ ...scene, cluster, hosts: world.hostsOf(cluster), variant: '10s' }),
  )
}

function switchover({ world, cluster, hosts }: Scene): readonly Stage[] {
  const newest = async () => Math.max(...(await world.statuses(hosts)).map(({ epoch }) => epoch))
  return [
    async () => {
      const epoch = await newest()
      await world.must('switchover', cluster, ...(await world.asOperator(cluster)))
      await confirm(`${cluster} has a new master`, async () => (await newest()) > epoch)
    },
  ]
}

function policy({ world, cluster }: Scene): readonly Stage[] {
  return [
    async () => {
      const switches = 1_000 + world.nextNumber()
      const where =
        cluster === world.layout.arbiter ? ['--url', await world.urlOf(cluster)] : ['--authority-url', CONTROL_PLANE]
      const change = ['--cluster', cluster, '--switches-per-hour', String(switches), '--reason', 'soak']
      await world.must('policy', 'change', ...change, ...where, ...world.asOwner(cluster))
      await confirm(`${cluster} has the new policy`, async () =>
        (await world.statuses(world.hostsOf(cluster))).some((status) => status.policy?.switchesPerHour === switches),
      )
    },
  ]
}

function certify(scene: Scene, hasNewKey: boolean): readonly Stage[] {
  const { world, cluster, hosts } = scene
  const host = hosts[0]!
  const next = world.path('backups', `certificate-${world.nextNumber()}.jws`)
  // The keys of arbiter nodes are in genesis, so the owner announces a new one.
  const changes = world.path('backups', 'node-keys.jws')
  const known = (option: string) => (cluster === world.layout.arbiter && existsSync(changes) ? [option, changes] : [])
  const signed = () => [...world.asOwner(cluster), ...known('--owner-changes')]
  const rotate = async () => {
    if (host.nextKey !== null || !world.hosts.includes(host)) return
    const { publicKey } = JSON.parse((await world.mustOn(host, 'key', 'rotate', ...CONFIG, '--json')).output)
    if (cluster === world.layout.arbiter) {
      const change = ['--cluster', cluster, '--reason', 'soak', '--yes', '--out', `${next}.change`]
      await world.must('node', 'replace-key', host.name, `--key=${publicKey}`, ...change, ...signed())
      host.keyNotice = `${readFileSync(`${next}.change`)}\n`
    }
    host.nextKey = publicKey
  }
  // Another step may change the key of this host until the turn of this one has come, so the certificate is signed then.
  const install = async () => {
    const key = host.nextKey === null ? [] : [`--key=${host.nextKey}`]
    const present = ['--certificate', host.path('node.certificate.jws')]
    // Another step would spread the notice, and so cut off this node before its turn.
    if (host.keyNotice !== '') appendFileSync(changes, host.keyNotice)
    host.keyNotice = ''
    rmSync(next, { force: true })
    await world.must('node', 'certify', ...present, ...key, '--out', next, ...signed())
    await world.mustOn(host, 'key', 'install', ...CONFIG, '--certificate', next, ...known('--notices'))
    host.nextKey = null
  }
  return [...(hasNewKey ? [() => host.maintain(rotate)] : []), whileStopped(scene, install)]
}

/** A new host joins, and the target is switched off for good. In place of an arbiter node, a host with an empty disk and a new key takes its name. */
function newHost(scene: Scene): readonly Stage[] {
  const { world, cluster, hosts, wait } = scene
  const old = hosts[0]!
  if (cluster === world.layout.arbiter)
    return [whileStopped(scene, async () => newDisk(world, old)), ...certify(scene, true)]
  const [node, port] = [`${cluster}-h${world.nextNumber()}`, world.nextPort()]
  const [folder, tokenFile] = [world.path('nodes', node), world.path(`${node}.token`)]
  const signed = ['--cluster', cluster, '--authority-url', CONTROL_PLANE, ...world.asOwner(cluster)]
  const join = async () => {
    writeFileSync(tokenFile, (await world.must('token', 'create', '--site', old.site, ...signed)).output, {
      mode: 0o600,
    })
    await world.must(
      'join',
      '--token-file',
      tokenFile,
      '--data',
      folder,
      '--node',
      node,
      '--host',
      '127.0.0.1',
      '--base-port',
      `${port}`,
    )
    const host = world.add({ node, cluster, site: old.site, folder, port })
    host.configure(old.settings)
    await host.start()
  }
  const isReady = async () => (await get(`http://127.0.0.1:${port + 1}/ready`))?.status === 200
  const retire = () =>
    old.maintain(async () => {
      if (world.hosts.includes(old)) await world.mustOn(old, 'can-stop', '--wait', wait())
      await world.must('node', 'revoke', old.name, '--reason', 'replaced', '--yes', ...signed)
      await old.stop()
      await world.remove(old)
      world.revoked.push(old.name)
    })
  return [join, () => confirm(`${node} is ready`, isReady), retire]
}

/** From the release of the script to the program under test, and to the newest ledger rules. */
function upgrade(scene: Scene): readonly Stage[] {
  const { world, hosts, clients } = scene
  if (!hosts[0]!.runsRelease) return []
  const install = (host: Host) => {
    host.runsRelease = false
  }
  const controlPlane = async () => {
    world.controlPlane.program = world.product.baton
    await world.controlPlane.restart()
  }
  const nodes = world.founders.map((cluster) => roll({ ...scene, cluster }, ['--to', VERSION], install))
  const vote = (version: number) => async () => {
    const isInForce = async () => (await world.statuses()).some(({ rules }) => (rules?.version ?? 0) >= version)
    await voteAt(world, (at) => ['rules', 'vote', String(version), '--at', at], isInForce)
  }
  const votes = [2, 3, 4].filter((version) => version > (world.layout.rules ?? 4)).map(vote)
  return [controlPlane, ...nodes, ...votes, () => clients!.openAccounts()]
}

/** All founders vote for one height, and the chain reaches it. */
export async function voteAt(
  world: World,
  words: (at: string) => readonly string[],
  isInForce: () => Promise<boolean>,
  ahead = VOTE_AHEAD,
): Promise<void> {
  if (await isInForce()) return
  const at = String((await world.height()) + ahead)
  let isLate = false
  const url = ['--url', await world.urlOf()]
  const vote = (cluster: string) =>
    world.must(...words(at), '--yes', ...url, ...world.asOwner(cluster)).catch((error: Error) => {
      if (ahead === VOTE_AHEAD && /vote for one later height|or a later one/.test(error.message)) isLate = true
      // The last of four members may come after the agreement, and so may the repeat of a vote whose answer was lost. Whether that is true shows below.
      else if (!/the members have agreed (on|that this module begins)/.test(error.message)) throw error
    })
  await Promise.all(world.founders.map(vote))
  if (isLate) return voteAt(world, words, isInForce, 3 * VOTE_AHEAD)
  await within(EFFECT_MS_MAX, isInForce)
  await confirm(`the vote has taken effect at height ${at}`, isInForce)
}
