/** The faults that the tester injects. Each returns false if it has found nothing to strike. */
import { chmodSync, chownSync, existsSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { signalEngine } from '../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { DISK_SIZE, type Host, SERVICE_USER, type Typo } from './host.ts'
import type { Kind, Scene } from './kinds.ts'
import { system } from './process.ts'
import { CONTROL_PLANE, type LastingFault, type World } from './world.ts'

/** Large enough for the node's usual reserve. */
const FILLED_BYTES = 200 * 2 ** 20
const NIGHT_MS = 15_000
const HSM_RESTART_MS = 15_000
const CKR_DEVICE_ERROR = 0x30
const NOTICE_MS = 25_000
/** Background work raises its alert after 30 s. */
const BACKGROUND_NOTICE_MS = 55_000

export interface FaultKind extends Kind {
  readonly inject: (scene: Scene) => boolean | Promise<boolean>
}

const TYPOS: Readonly<Record<string, Typo>> = {
  key: { named: /prority/, typo: (text) => text.replace(/^priority/m, 'prority') },
  value: { named: /log\.level/, typo: (text) => text.replace('level = "info"', 'level = "inof"') },
  quote: { named: /line \d+/, typo: (text) => text.replace(/^(genesis = .*)"$/m, '$1') },
  url: { named: /authority\.url/, typo: (text) => text.replace(CONTROL_PLANE, CONTROL_PLANE.replace('87', '78')) },
}

const OWNED: Readonly<Record<string, string>> = {
  database: 'data/node.db',
  key: 'node.key.json',
  genesis: 'genesis.json',
}

export const FAULTS: Readonly<Record<string, FaultKind>> = {
  /** The service starts the node again. */
  kill: { targets: ['node', 'cluster'], inject: ({ hosts }) => strike(hosts, (host) => host.crash()) },
  down: { targets: ['node', 'node', 'cluster'], inject: ({ hosts }) => strike(hosts, (host) => void host.powerOff()) },
  hang: { targets: ['node', 'node', 'cluster'], inject: ({ hosts }) => strike(hosts, (host) => host.freeze()) },
  'full-disk': { targets: ['node', 'node', 'cluster'], inject: ({ world, hosts }) => each(world, hosts, fullDisk) },
  cut: { targets: ['node'], inject: ({ world, hosts }) => each(world, hosts, cut) },
  'wrong-owner': {
    targets: ['node'],
    variants: Object.keys(OWNED),
    inject: ({ world, hosts, variant }) => each(world, hosts, (host) => wrongOwner(host, OWNED[variant]!)),
  },
  /** One node restarts with the typo at once. The nodes of a cluster meet it at their next start. */
  typo: {
    targets: ['node', 'cluster'],
    variants: Object.keys(TYPOS),
    inject({ world, hosts, variant }) {
      if (hosts.some(({ typos }) => typos.size > 0)) return false
      world.faults.add(mistyped(world, hosts, variant))
      if (hosts.length === 1) hosts[0]!.crash()
      return true
    },
  },
  'lost-mount': { targets: ['cluster'], only: 'ledger', after: 'archive', inject: lostMount },
  'control-plane': {
    targets: [],
    variants: ['down', 'hangs'],
    inject({ world: { controlPlane }, variant }) {
      if (variant === 'down') void controlPlane.powerOff()
      else controlPlane.freeze()
      return true
    },
  },
  /** Somebody has paused the switches or evicted a node, and has gone home. */
  forgotten: {
    targets: ['node'],
    variants: ['pause', 'eviction'],
    async inject({ world, cluster, hosts, variant }) {
      const words = variant === 'pause' ? ['pause', cluster, '--for', '1h'] : ['evict', hosts[0]!.name, '--yes']
      if (variant === 'eviction') world.evicted.add(hosts[0]!)
      return (await world.baton([...words, '--reason', 'soak', ...(await world.asOperator(cluster))])).status === 0
    },
  },
  /** The operator comes late, so that the other faults have their full effect. */
  night: { targets: [], inject: () => sleep(NIGHT_MS, true) },
  engine: {
    targets: ['node'],
    variants: ['killed', 'hangs'],
    only: 'validator',
    inject: ({ hosts, variant }) =>
      strike(hosts, ({ data }) => signalEngine(data, variant === 'killed' ? 'SIGKILL' : 'SIGSTOP')),
  },
  /** A restart ends with no operator. */
  hsm: {
    targets: ['node', 'cluster'],
    variants: ['restarts', 'fails'],
    only: 'validator',
    needsHsm: true,
    async inject({ world, hosts, variant }) {
      const hasStruck = each(world, hosts, (host) => hsmAway(world, host))
      if (variant === 'fails') return hasStruck
      await sleep(HSM_RESTART_MS)
      for (const fault of world.faults)
        if (fault.act === 'fix-hsm' && hosts.includes(fault.hosts[0]!)) world.undo(fault)
      return hasStruck
    },
  },
}

function strike(hosts: readonly Host[], fault: (host: Host) => void): boolean {
  const running = hosts.filter(({ runs }) => runs)
  for (const host of running) fault(host)
  return running.length > 0
}

/** A host has each fault once at a time. */
function each(world: World, hosts: readonly Host[], make: (host: Host) => Pending): boolean {
  const fresh = hosts.map(make).filter(({ name }) => ![...world.faults].some((other) => other.name === name))
  for (const { begin, ...fault } of fresh) {
    const at = performance.now()
    if (begin()) world.faults.add({ since: () => at, noticeMs: NOTICE_MS, isNamedIn: () => true, ...fault })
  }
  return fresh.length > 0
}

type Pending = Pick<LastingFault, 'name' | 'hosts' | 'act' | 'undo'> &
  Partial<LastingFault> & { readonly begin: () => boolean }

/** Another program fills the disk, which first shrinks to save memory. */
function fullDisk(host: Host): Pending {
  const resize = (size: string) => system('mount', '-o', `remount,size=${size}`, host.data)
  return {
    name: `the disk of ${host.name} is full`,
    hosts: [host],
    act: 'free-space',
    begin() {
      const { blocks, bfree, bsize } = statfsSync(host.data)
      resize(String((blocks - bfree) * bsize + FILLED_BYTES))
      system('sh', '-c', 'cat /dev/zero > "$1" || true', 'sh', `${host.data}/other-program`)
      return true
    },
    undo() {
      resize(DISK_SIZE)
      system('rm', '-f', `${host.data}/other-program`)
    },
  }
}

function hsmAway(world: World, host: Host): Pending {
  const file = world.path('chain/hsm', host.name, 'result')
  return {
    name: `the HSM of ${host.name} is away`,
    hosts: [host],
    act: 'fix-hsm',
    begin() {
      writeFileSync(file, String(CKR_DEVICE_ERROR))
      return true
    },
    undo: () => rmSync(file),
  }
}

/** All packets between the host and the others vanish. */
function cut(host: Host): Pending {
  const [table, ports, own] = [`cut${host.port}`, `{ ${host.port}, ${host.port + 1} }`, `meta skgid ${host.user.gid}`]
  const rules = [
    'type filter hook output priority 0',
    `${own} tcp dport ${ports} ct mark set 1`,
    'ct mark 1 accept',
    `${own} meta mark set 1`,
    `tcp dport ${ports} meta mark set 1`,
    `tcp sport ${ports} meta mark set 1`,
  ]
  // A packet that is dropped on its way out gives the sender an error, which no lost line does.
  const drop = 'chain in { type filter hook input priority 0; meta mark 1 drop; }'
  return {
    name: `the line of ${host.name} is cut`,
    hosts: [host],
    act: 'fix-network',
    begin() {
      system('nft', `table ip ${table} { chain out { ${rules.join('; ')}; }; ${drop}; }`)
      return true
    },
    undo: () => system('nft', `delete table ip ${table}`),
  }
}

/** Somebody has copied a file as root, and the node restarts. */
function wrongOwner(host: Host, name: string): Pending {
  const file = host.path(name)
  return {
    name: `${file} belongs to root`,
    hosts: [host],
    act: 'fix-files',
    isNamedIn: (text) => text.includes(file),
    // A step may have replaced the file meanwhile.
    since: () => (host.runs && performance.now() - host.startedAt > NOTICE_MS ? null : host.changedAt),
    begin() {
      if (!existsSync(file)) return false
      chownSync(file, 0, 0)
      chmodSync(file, 0o600)
      host.crash()
      return true
    },
    undo: () => void (existsSync(file) && chownSync(file, SERVICE_USER, SERVICE_USER)),
  }
}

function mistyped(world: World, hosts: readonly Host[], variant: string): LastingFault {
  const typo = TYPOS[variant]!
  const at = performance.now()
  const rewrite = (change: 'add' | 'delete') => {
    for (const host of hosts) {
      host.typos[change](typo)
      host.configure()
    }
  }
  rewrite('add')
  return {
    name: `the typo "${variant}" on ${hosts.map(({ name }) => name).join(', ')}`,
    hosts,
    act: 'fix-setting',
    isNamedIn: (text) => typo.named.test(text),
    since: () => hosts.find((host) => host.startedAt > at && world.hosts.includes(host))?.startedAt ?? null,
    noticeMs: NOTICE_MS,
    undo: () => rewrite('delete'),
  }
}

function lostMount({ world, hosts }: Scene): boolean {
  const point = String(hosts.map(({ settings }) => settings['archive.folder']).find(Boolean))
  const storage = world.shares.get(point)
  // To nodes that have never seen the archive, a mount point that they may write is a new archive.
  const knows = (file: string) => existsSync(file) && readFileSync(file, 'utf8').includes(`${point}\n`)
  if (storage === undefined || !hosts.some(({ data }) => knows(`${data}/archive.id`))) return false
  const at = performance.now()
  return each(world, hosts.slice(0, 1), () => ({
    name: `${point} is not mounted`,
    hosts,
    act: 'fix-files',
    isNamedIn: (text) => text.includes(point),
    since: () => (hosts.some(({ settings }) => settings['archive.folder'] === point) ? at : null),
    noticeMs: BACKGROUND_NOTICE_MS,
    begin() {
      system('umount', '--lazy', point)
      return true
    },
    undo: () => system('mount', '--bind', storage, point),
  }))
}
