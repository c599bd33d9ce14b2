/** A healthy CometBFT process is left alone, however slow its chain is. One that hangs or has halted is started again. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, describe, expect, test } from 'vitest'
import { pidIn } from '../../../node-runtime/src/platform/program/pid-file.ts'
import { commandLine } from '../../../node-runtime/src/platform/program/process-of.ts'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { batonWithin } from '../../support/e2e/command.ts'
import { E2eNetwork, type E2eOptions } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'
import { giveApplications, type TestApplication } from '../../support/engines/application.ts'
import { enginesReady } from '../../support/engines/ready.ts'
import { VERSIONS } from '../../support/engines/versions.ts'

const SOON = { timeout: 120_000, interval: 200 }
const LONG = { timeout: 300_000 }
const NODES = ['c1-n1', 'c1-n2'] as const
const PLAIN = ['v2', 'v3', 'v4'] as const

/** As Cosmovisor: the daemon is a child, gets the arguments after `run`, and is followed by another after an upgrade. */
const SUPERVISOR = `#!/bin/sh
folder=$1 daemon=$2
shift 3
[ -e "$folder/broken" ] && exit 1
"$daemon" "$@" &
echo $! > "$folder/daemon.pid"
trap 'kill $!' TERM
while kill -0 $! 2>/dev/null; do wait $!; done
rm "$folder/upgrade" 2>/dev/null && sleep 1 && exec "$0" "$folder" "$daemon" run "$@"
`

let network: E2eNetwork
let chain: CometbftChain
let applications: ReadonlyMap<string, TestApplication> = new Map()

interface Setup {
  readonly program?: string
  readonly plain?: readonly string[]
  readonly policy?: E2eOptions['policy']
  readonly pauseMs?: number
  /** Runs when the plain validators do, and before the nodes start. */
  readonly prepared?: () => void
  /** Whether to wait until the engines are ready. Default: true. */
  readonly waits?: boolean
}

async function start(setup: Setup) {
  const { program = VERSIONS[0].program, plain = PLAIN, pauseMs = 500, policy = {}, prepared, waits = true } = setup
  network = await E2eNetwork.start({
    clusters: [2],
    preset: 'metro',
    policy,
    release() {
      chain?.stop()
      for (const pid of NODES.map(daemonOf)) if (pid !== null) process.kill(pid, 'SIGKILL')
    },
    async prepare({ folder, nodes }) {
      const validators = { c1: NODES, ...Object.fromEntries(plain.map((name) => [name, [name]])) }
      chain = await CometbftChain.create(join(folder, 'chain'), validators, pauseMs, program)
      applications = await giveApplications(chain)
      for (const home of chain.homes) chain.configure(home, { timeout_propose: `${Math.max(2_000, pauseMs)}ms` })
      const supervisor = join(folder, 'supervisor.sh')
      writeFileSync(supervisor, SUPERVISOR, { mode: 0o755 })
      for (const node of nodes) chain.giveTo(node, { program: [supervisor, inHome(node.node), program, 'run'] })
      for (const name of plain) chain.start(name)
      prepared?.()
    },
  })
  if (waits) await enginesReady(network)
}

afterEach(async () => {
  await network?.stop()
  for (const application of applications.values()) application.stop()
})

const inHome = (name: string, file = '') => join(chain.home(name).folder, file)
const logged = (node: string, name: string) => network.events(node).filter(({ event }) => event === name)
const counts = (name: string) => NODES.map((node) => logged(node, name).length)
const otherThan = (name: string) => NODES.find((node) => node !== name)!

/** Null when it does not run. */
function daemonOf(name: string): number | null {
  const pid = pidIn(inHome(name, 'daemon.pid'))
  return pid !== null && commandLine(pid).includes(inHome(name)) ? pid : null
}

function breakDaemon(name: string): void {
  writeFileSync(inHome(name, 'broken'), '')
  process.kill(daemonOf(name)!, 'SIGKILL')
}

describe.each(VERSIONS)('CometBFT $version', ({ program }) => {
  test(
    '[SG4, SG6] a slow block changes nothing; an upgrade of the whole chain causes no ring of handovers',
    LONG,
    async () => {
      await start({ program })
      await chain.allVote('v2')
      const before = await network.master('c1')
      const [started, behind] = [counts('engine-started'), counts('engine-behind')]
      const slow = { height: (await chain.height('v2')) + 3, ms: 6_000 }
      for (const application of applications.values()) application.slow = slow
      await chain.reaches('v2', slow.height + 2)
      expect([counts('engine-started'), counts('engine-behind')]).toEqual([started, behind])
      expect(await network.master('c1')).toEqual(before)

      const height = (await chain.height('v2')) + 3
      for (const application of applications.values()) application.haltsAt = height
      for (const [at, node] of NODES.entries()) {
        await expect
          .poll(() => network.logOf(node), SOON)
          .toContain(`halted with a consensus failure at height ${height}`)
        await expect.poll(() => counts('engine-started')[at], SOON).toBeGreaterThan(started[at]! + 4)
      }
      // The old program ends at once when it comes to that block again.
      const [ended, again] = ['engine-ended', 'engine-started'].map((name) =>
        logged(before.name, name).map(({ at }) => at),
      )
      expect(again!.at(-1)! - ended!.findLast((at) => at < again!.at(-1)!)!).toBeGreaterThan(1_000)
      expect((await network.master('c1')).epoch).toBeLessThanOrEqual(before.epoch + 1)

      for (const application of applications.values()) application.haltsAt = Number.POSITIVE_INFINITY
      await enginesReady(network)
      // The chain goes on with the third validator of four.
      await Promise.all(PLAIN.map((name) => chain.end(name)))
      for (const name of ['v2', 'v3']) chain.start(name)
      await chain.reaches('v2', height + 3)
      for (const { signed } of await chain.votes('v2', height + 1, height + 2)) expect(signed).toContain('c1')
      expect((await network.master('c1')).epoch).toBeLessThanOrEqual(before.epoch + 2)
      expect(await chain.evidence('v2', height + 3)).toEqual([])
    },
  )
})

test(
  '[SG4] on a chain with blocks of 5 s, the daemon of a new master runs on after it was refused a vote',
  LONG,
  async () => {
    await start({ pauseMs: 5_000, plain: ['v2'] })
    const { name, epoch } = await network.master('c1')
    const next = otherThan(name)
    // The standby must have the block: without the precommit of v2 it would stay in that height, and ask for nothing more.
    const height = await chain.reaches(next, (await chain.reaches(next, 1)) + 1)
    // Both validators are needed, so the standby is refused its prevote, and the height stays open.
    process.kill(chain.pidOf('v2'), 'SIGSTOP')
    const refused = async () => {
      const metrics = await (await fetch(`http://${network.node(next).files.apiAddress}/metrics`)).text()
      return Number(/^baton_signatures_total.*refused.* (\d+)$/m.exec(metrics)?.[1] ?? 0)
    }
    await expect.poll(refused, SOON).toBeGreaterThan(await refused())
    const started = counts('engine-started')
    expect(await operate(network, 'c1', 'switchover', 'c1', '--to', next)).toMatchObject({ status: 0 })
    await network.master('c1', epoch + 1)
    await sleep(1_000)
    process.kill(chain.pidOf('v2'), 'SIGCONT')
    await chain.reaches('v2', height + 2)
    expect([counts('engine-started'), counts('engine-restarted')]).toEqual([started, [0, 0]])
  },
)

test('[SG15] a master signs the vote that it has refused before its daemon had heard a peer', LONG, async () => {
  await start({
    plain: ['v2', 'v3'],
    waits: false,
    prepared() {
      writeFileSync(inHome(NODES[1], 'broken'), '')
      for (const name of ['v2', 'v3']) process.kill(chain.pidOf(name), 'SIGSTOP')
    },
  })
  const { name } = await network.master('c1')
  await expect.poll(() => network.logOf(name), SOON).toContain('failed signing vote')
  process.kill(chain.pidOf('v2'), 'SIGCONT')
  await expect.poll(() => logged(name, 'engine-vote-late'), SOON).not.toEqual([])
  // The chain now waits only for v3. That takes longer than a round, and is no reason for a restart.
  await sleep(7_000)
  process.kill(chain.pidOf('v3'), 'SIGCONT')
  await chain.reaches('v2', 2)
  expect([logged(name, 'engine-vote-late').length, counts('engine-restarted')]).toEqual([1, [0, 0]])
  expect(await chain.evidence('v2', 2)).toEqual([])
})

test(
  '[SG4] a master whose daemon has never run, or ends within settleTime, gives way to the node that can vote',
  LONG,
  async () => {
    await start({ prepared: () => writeFileSync(inHome(NODES[0], 'broken'), ''), waits: false })
    const { name, epoch } = await network.master('c1', 2)
    expect(name).toBe(NODES[1])
    // The first master has signed nothing, so the operator's order for a new key is still on its host.
    await expect.poll(() => network.logOf(name), SOON).toContain('run baton cometbft confirm-fenced')
    const order = ['confirm-fenced', '--signed-up-to', '0', '--yes', '--config', network.node(name).files.configFile]
    expect(await batonWithin(SOON.timeout, 'cometbft', ...order)).toMatchObject({ status: 0 })
    await chain.allVote('v2')
    rmSync(inHome(NODES[0], 'broken'))
    await enginesReady(network)

    breakDaemon(name)
    expect(await network.master('c1', epoch + 1)).toEqual({ name: NODES[0], epoch: epoch + 1 })
    await chain.allVote('v2')
  },
)

test(
  '[SG6] a frozen daemon, and one that hangs in a block, start again; so does one that an operator names',
  LONG,
  async () => {
    await start({})
    await chain.allVote('v2')
    const { name, epoch } = await network.master('c1')
    const next = otherThan(name)
    const restart = (node: string) =>
      batonWithin(SOON.timeout, 'cometbft', 'restart', '--config', network.node(node).files.configFile, '--json')

    const frozen = daemonOf(name)!
    process.kill(frozen, 'SIGSTOP')
    expect((await network.master('c1', epoch + 1)).name).toBe(next)
    await chain.allVote('v2')
    applications.get(next)!.slow = { height: (await chain.height('v2')) + 3, ms: LONG.timeout }
    await expect.poll(() => network.logOf(name), SOON).toContain('starts again, because it does not answer')
    await expect.poll(() => network.logOf(next), SOON).toContain('starts again, because it hangs in a step')
    await enginesReady(network)
    await chain.allVote('v2')
    expect([existsSync(`/proc/${frozen}/fd/0`), (await network.master('c1')).name]).toEqual([false, name])

    const before = daemonOf(next)
    const { status, output } = await restart(next)
    const pidFile = join(network.node(next).files.dataFolder, 'engine.pid')
    expect([status, JSON.parse(output)]).toEqual([0, { node: next, pid: Number(readFileSync(pidFile, 'utf8')) }])
    await enginesReady(network)
    const old = daemonOf(next)!
    expect(old).not.toBe(before)

    const started = counts('engine-started')
    writeFileSync(inHome(next, 'upgrade'), '')
    process.kill(old, 'SIGKILL')
    await expect.poll(() => daemonOf(next) ?? old, SOON).not.toBe(old)
    await chain.reaches(next, (await chain.height('v2')) + 1)
    expect(counts('engine-started')).toEqual(started)
    const orphan = daemonOf(next)

    // The supervisor ends, and leaves its daemon behind.
    killEngine(network.node(next).files.dataFolder)
    await expect.poll(() => daemonOf(next) ?? orphan, SOON).not.toBe(orphan)
    await enginesReady(network)
    await network.node(next).kill()
    expect((await restart(next)).errors).toContain(`${next} does not run`)
  },
)

test(
  '[SG4] a chain that has stalled for a vote which the new master was refused goes on after a round',
  LONG,
  async () => {
    await start({ plain: ['v2'], pauseMs: 200 })
    const { name } = await network.master('c1')
    await chain.reaches(otherThan(name), (await chain.reaches('v2', 1)) + 1)
    // The standby is refused its next vote before the master has noticed this, and CometBFT does not ask again.
    process.kill(daemonOf(name)!, 'SIGSTOP')
    await chain.reaches('v2', (await chain.height('v2')) + 3)
  },
)

test(
  '[SG4] a process that executes more slowly than its chain is not ready until it has the last blocks',
  LONG,
  async () => {
    await start({ pauseMs: 200 })
    await chain.allVote('v2')
    const standby = otherThan((await network.master('c1')).name)
    const [behind, ready] = [logged(standby, 'engine-behind').length, logged(standby, 'engine-ready').length]
    const lacks = async () => (await chain.height('v2')) - (await chain.height(standby))
    applications.get(standby)!.blockMs = 1_000
    await expect.poll(lacks, SOON).toBeGreaterThan(15)
    expect(logged(standby, 'engine-behind').length).toBeGreaterThan(behind)
    expect(logged(standby, 'engine-ready')).toHaveLength(ready)
    applications.get(standby)!.blockMs = 0
    await expect.poll(() => logged(standby, 'engine-ready').length, SOON).toBeGreaterThan(ready)
  },
)

test('[SG4] a master that hangs in a block hands over as soon as its standby has the next one', LONG, async () => {
  // A block may then execute for an hour, so only the height of the standby can cause the handover.
  await start({
    prepared() {
      for (const node of NODES) chain.configure(chain.home(node), { timeout_precommit: '20m' })
    },
  })
  await chain.allVote('v2')
  const { name, epoch } = await network.master('c1')
  applications.get(name)!.slow = { height: (await chain.height('v2')) + 3, ms: LONG.timeout }
  expect((await network.master('c1', epoch + 1)).name).toBe(otherThan(name))
  expect(network.logOf(name)).toContain('hangs in a step of its consensus')
})

test('[SG6] a daemon that has halted for an upgrade is left to its supervisor', LONG, async () => {
  await start({})
  await chain.allVote('v2')
  const standby = otherThan((await network.master('c1')).name)
  const [height, old, started] = [(await chain.height('v2')) + 3, daemonOf(standby)!, counts('engine-started')]
  writeFileSync(inHome(standby, 'data/upgrade-info.json'), JSON.stringify({ name: 'v2', height }))
  applications.get(standby)!.haltsAt = height
  const problem = async () => (await network.status(standby))?.engine?.problem
  await expect.poll(problem, SOON).toContain(`halted for the upgrade "v2" at height ${height}`)
  // Twenty blocks take several times as long as a halted daemon is otherwise left alone.
  await chain.reaches('v2', height + 20)
  expect([daemonOf(standby), counts('engine-started')]).toEqual([old, started])

  applications.get(standby)!.haltsAt = Number.POSITIVE_INFINITY
  writeFileSync(inHome(standby, 'upgrade'), '')
  process.kill(old, 'SIGKILL')
  await chain.reaches(standby, height + 20)
  expect(counts('engine-started')).toEqual(started)
})
