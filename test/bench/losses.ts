/** What each loss that needs no operator costs a client, and what its return costs: four members at two sites, with the preset `lan`. It needs what the tests of sites need, and etcd. */
import { join } from 'node:path'
import type { NetworkFiles } from '../../node-runtime/src/operator/network/init.ts'
import { THIS_CHECKOUT } from '../support/sites/checkout.ts'
import { AROUND_X, BETWEEN_SITES } from '../support/sites/faults.ts'
import type { Layout, SitesNetwork } from '../support/sites/network.ts'
import type { Way } from '../support/sites/places.ts'
import { runAlone } from '../support/sites/run-alone.ts'
import { MASTER_FAULTS, type MasterFault } from './client-outage.ts'
import { WRITES_PER_SECOND } from './losses-method.ts'
import { inFolder, needEtcd } from './peers.ts'
import type { Row } from './rows.ts'
import { median, round } from './statistics.ts'

interface Loss extends Pick<Layout, 'prepare'> {
  readonly what: string
  /** Resolves with what brings the lost part back. Without it, the run measures the processor time. */
  readonly strike?: (network: SitesNetwork) => Promise<() => unknown>
  /** The standby of c1 takes over. */
  readonly isFailover?: true
  /** It harms no node, and lasts so long. Each switch in that time is needless. */
  readonly lastsMs?: number
}

export interface LossOptions {
  /** Keys of `LOSSES`. */
  readonly names: readonly string[]
  /** Each is a number of nodes of a member. */
  readonly layouts: readonly number[]
  /** The members in whose turns successive runs strike. */
  readonly turns: readonly string[]
  /** The folder of a checkout that runs in turns with this one. */
  readonly against: string | null
  readonly withReturn: boolean
  readonly withEtcd: boolean
}

export interface LossPlan {
  readonly name: string
  readonly nodes: number
  readonly checkout: string
  /** The member that proposes the first block which the client has not seen when the loss strikes. */
  readonly turn: string
  /** The loss strikes so long after an acknowledgement. */
  readonly offsetMs: number
  readonly withReturn: boolean
}

export interface EtcdPlan extends Pick<LossPlan, 'offsetMs'> {
  readonly fault: MasterFault
}

/** In ms. The longest waits are those of any write. */
export interface LossRun {
  readonly usual: number
  readonly longest: number
  readonly longestAtReturn?: number
  /** From the loss until the standby leads. */
  readonly leads?: number
  /** The processor time of all nodes, divided by the blocks. */
  readonly perBlock?: number
  /** The number of new epochs. */
  readonly switches?: number
}

export interface LossFigures {
  readonly baton: (LossPlan & LossRun)[]
  readonly etcd: (EtcdPlan & LossRun)[]
}

/** In the order of their turns. */
export const MEMBERS = ['c1', 'c2', 'c3', 'c4']
const [MASTER, STANDBY] = ['c1-n1', 'c1-n2'] as const
const ATTEMPTS_MAX = 3
/** A pause is shorter than `suspectAfter`, so the master never counts as silent. */
const STUTTER_MS = { pause: 250, period: 300 }
const BAD_LINK_MS = 120_000
const LABELS = {
  usual: 'usual wait',
  leads: 'the standby leads after',
  longest: 'longest wait',
  longestAtReturn: 'at the return',
  perBlock: 'processor time of all nodes for a block',
  switches: 'switches',
} satisfies Record<keyof LossRun, string>

export const LOSSES: Readonly<Record<string, Loss>> = {
  none: { what: 'nothing' },
  killed: {
    what: "the master's process",
    async strike(network) {
      await network.kill(MASTER)
      return () => network.start(MASTER)
    },
    isFailover: true,
  },
  silent: { what: "the master's host", strike: (network) => freeze(network, [MASTER]), isFailover: true },
  site: {
    what: "the power of the master's site",
    async strike(network) {
      const atX = network.files.nodes.filter(({ site }) => site === 'x')
      const mend = await cut(network, [...AROUND_X, 'xo', 'ox'])
      await Promise.all(atX.map(({ node }) => network.kill(node)))
      return async () => {
        await mend()
        for (const { node } of atX) network.start(node)
      }
    },
    isFailover: true,
  },
  standby: { what: 'the standby', strike: (network) => freeze(network, [STANDBY]) },
  link: { what: 'the link between the sites', strike: (network) => cut(network, BETWEEN_SITES) },
  slow: {
    what: "the master's speed",
    async strike(network) {
      const stutter = setInterval(() => {
        network.signal(MASTER, 'SIGSTOP')
        setTimeout(() => network.signal(MASTER, 'SIGCONT'), STUTTER_MS.pause)
      }, STUTTER_MS.period)
      return () => clearInterval(stutter)
    },
    isFailover: true,
  },
  wrong: {
    what: "the master's correct results",
    prepare: (files, checkout) => checkout.installFaultyApplication(masterIn(files)),
    async strike(network) {
      network.checkout.makeWrong(masterIn(network.files))
      return async () => {
        await network.kill(MASTER)
        network.checkout.putRight(masterIn(network.files))
        network.start(MASTER)
      }
    },
    isFailover: true,
  },
  member: { what: 'master and standby of another member', strike: (network) => freeze(network, ['c2-n1', 'c2-n2']) },
  packets: { what: '2 % of the packets', strike: (network) => worsen(network, {}), lastsMs: BAD_LINK_MS },
  probes: {
    what: '2 % of the packets, and every probe between the sites',
    strike: (network) => worsen(network, { closed: true }),
    lastsMs: BAD_LINK_MS,
  },
  'control-plane': { what: 'the control plane', strike: (network) => cut(network, ['xz', 'zx', 'yz', 'zy']) },
}

export async function measureLosses(runs: number, options: LossOptions): Promise<LossFigures> {
  const { names, layouts, turns, against, withReturn, withEtcd } = options
  if (withEtcd) needEtcd()
  const checkouts = against === null ? [THIS_CHECKOUT] : [THIS_CHECKOUT, against]
  const figures: LossFigures = { baton: [], etcd: [] }
  for (let run = 0; run < runs; run++) {
    const turn = turns[run % turns.length]!
    // The loss meets a write at any point, but at the same one for all that a run compares.
    const offsetMs = Math.floor((Math.random() * 1_000) / WRITES_PER_SECOND)
    for (const nodes of layouts) {
      for (const name of names) {
        for (const checkout of run % 2 === 0 ? checkouts : checkouts.toReversed())
          figures.baton.push(await measure('losses-run.ts', { name, nodes, checkout, turn, offsetMs, withReturn }))
      }
    }
    for (const fault of withEtcd ? MASTER_FAULTS : [])
      figures.etcd.push(await measure('losses-etcd-run.ts', { fault, offsetMs }))
  }
  return figures
}

/** The script prints null if the roles have changed before the loss. */
async function measure<Plan extends LossPlan | EtcdPlan>(script: string, plan: Plan): Promise<Plan & LossRun> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const beganAt = performance.now()
    const lines = await inFolder((folder) => runAlone(join(import.meta.dirname, script), JSON.stringify(plan), folder))
    console.error(`${JSON.stringify(plan)}: ${lines.at(-1)} in ${round((performance.now() - beganAt) / 1_000)} s`)
    const run = JSON.parse(lines.at(-1)!) as LossRun | null
    if (run !== null) return { ...plan, ...run }
  }
  throw new Error('the roles change without a fault: this machine is too busy')
}

export function lossRows({ baton, etcd }: LossFigures): Row[] {
  const ofBaton = Map.groupBy(baton, ({ name, nodes, checkout }) => {
    return `lost: ${LOSSES[name]!.what}, 4 × ${nodes} nodes${checkout === THIS_CHECKOUT ? '' : `, ${checkout}`}`
  })
  const ofEtcd = Map.groupBy(etcd, ({ fault }) => `etcd, ${fault === 'kill' ? 'killed' : 'silent'} leader`)
  return [...ofBaton, ...ofEtcd].map(([what, runs]) => ({ what, measured: summaryOf(runs) }))
}

function summaryOf(runs: readonly (LossRun & { readonly turn?: string })[]): string {
  const figures = (Object.keys(LABELS) as (keyof LossRun)[]).filter((figure) => runs[0]![figure] !== undefined)
  const parts = figures.map((figure) => {
    const worst = runs.toSorted((a, b) => b[figure]! - a[figure]!)[0]!
    const turn = figure === 'longest' && worst.turn ? ` in the turn of ${worst.turn}` : ''
    const unit = figure === 'switches' ? '' : ' ms'
    return `${LABELS[figure]} ${median(runs.map((run) => run[figure]!))}${unit} (worst ${worst[figure]}${unit}${turn})`
  })
  return parts.join('; ')
}

function masterIn({ nodes }: NetworkFiles) {
  return nodes.find(({ node }) => node === MASTER)!
}

async function freeze(network: SitesNetwork, nodes: readonly string[]) {
  for (const node of nodes) network.signal(node, 'SIGSTOP')
  return () => {
    for (const node of nodes) network.signal(node, 'SIGCONT')
  }
}

/** Lost packets make heartbeats late, and so cause probes. */
async function worsen({ wires }: SitesNetwork, firewall: { readonly closed?: true }) {
  await wires.change(BETWEEN_SITES, { lost: 0.02, ...firewall })
  return () => wires.change(BETWEEN_SITES, { lost: 0, closed: false })
}

async function cut({ wires }: SitesNetwork, ways: readonly Way[]) {
  await wires.change(ways, { cut: true })
  return () => wires.change(ways, { cut: false })
}
