/** Drills on real processes, first as docs/operate/drills.md prints them. */
import { existsSync, symlinkSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { processesWhere } from '../../../node-runtime/src/platform/program/process-of.ts'
import { DrillHost } from '../../support/e2e/drill.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter, operate } from '../../support/e2e/operator.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'

const AT_HOME = ['c1-n1', 'c2-n1', 'c3-n1', 'c4-n1']
const OF_C2 = 'baton drill c2 --token c2.token --key ann.key.json'
const CRASH = "--yes --stop './power.sh off' --start './power.sh on'"
const TIMEOUT = { timeout: 300_000 }

/** The commands of the page, with less time on the standbys. */
const printed = shellBlocksOf(page('docs/operate/drills.md').text).flatMap(({ text }) =>
  text
    .replaceAll('\\\n', '')
    .replaceAll('--hold 10m', '--hold 3s')
    .replace('--stop', '--yes --stop')
    .trim()
    .split('\n'),
)

let network: E2eNetwork
let host: DrillHost
beforeAll(async () => {
  const policy = { settleTimeMs: 2_000, switchesPerHour: 100 }
  network = await E2eNetwork.start({ clusters: [3, 2, 2, 2], preset: 'wan', policy })
  host = new DrillHost(network)
  await host.writeTokens()
  symlinkSync(network.files.folder, host.at('trade'))
}, TIMEOUT.timeout)
afterAll(async () => {
  await host?.end()
  await network?.stop()
})

/** Types the next command of the page. */
async function next(shows: RegExp): Promise<void> {
  const { status, output } = await host.type(printed.shift()!).ended
  expect(output).toMatch(shows)
  expect(status, output).toBe(0)
}

async function expectWhole(): Promise<void> {
  const clusters = await network.clusters()
  expect(clusters.map(({ master }) => master)).toEqual(AT_HOME)
  expect(clusters.map(({ syncSet }) => syncSet.length)).toEqual([2, 2, 2, 2])
  expect((await askArbiter(network, 'c2', (arbiter) => arbiter.status('c2'))).state?.switchover).toBeNull()
}

/** The control plane hears of a change a moment after the nodes. */
async function ready(): Promise<void> {
  const dryRun = async () => (await host.type('baton drill c2 --token c2.token --dry-run').ended).output
  await expect.poll(() => dryRun(), { timeout: 60_000, interval: 1_000 }).toContain('could begin')
}

test('[DR7, DR1] the layout is checked as planned and as it runs, and a dry run changes nothing', TIMEOUT, async () => {
  await next(/as planned[\s\S]*survives each of these 49 losses/)
  await ready()
  await next(/as it runs now[\s\S]*survives each of these 49 losses/)
  await next(/public key/)
  await next(/c1 +c1-n1 at x +c1-n2 at y[\s\S]*Nothing was changed/)
  const alone = await host.type('baton drill --site x --token c1.token --key ann.key.json --out refused').ended
  expect(alone).toMatchObject({ status: 78, output: expect.stringContaining('Only an operator of c2 can drill c2') })
  expect(existsSync(host.at('refused'))).toBe(false)
  expect(await network.epochs()).toEqual({ c1: 1, c2: 1, c3: 1, c4: 1 })
})

test(
  '[DR2, DR3, DR6] a site moves and crashes under load, loses nothing, and ends with its masters at home',
  TIMEOUT,
  async () => {
    const load = await SteadyLoad.start(network, { perSecond: 10 })
    await next(/PASSED[\s\S]*c1 +c1-n1 > c1-n2 > c1-n1 +\d+ +0 [\s\S]*c2 +c2-n1 > c2-n2 > c2-n1 +\d+ +0 /)
    await expectWhole()
    expect((await host.report('drill-2027')).findings.untested).toContainEqual({ code: 'crash', names: ['e2e'] })
    await next(/must stop c1-n1, c1-n3, c2-n1, c3-n2, c4-n2[\s\S]*PASSED/)
    await expectWhole()
    const { findings, results } = await host.report('crash-2027')
    expect(findings.clusters.map(({ away }) => away?.master)).toEqual(['c1-n2', 'c2-n2', 'c3-n1', 'c4-n1'])
    expect(findings.clusters.map(({ cause }) => cause).slice(0, 2)).toEqual(['refused', 'refused'])
    expect(findings.untested).toContainEqual({ code: 'silence', names: ['c1', 'c2'] })
    expect(new Set(results.nodes.map(({ result }) => result)).size).toBe(1)
    await next(/^valid: report of drill[\s\S]*PASSED/)
    expect(printed).toEqual([])
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  },
)

test('[DR5] after the loss of its terminal, a drill returns and writes its report', TIMEOUT, async () => {
  await ready()
  const drill = host.type(`${OF_C2} --out hung-up`)
  await drill.says(/carry the load/)
  const second = await host.type('baton drill c3 --token c3.token --dry-run').ended
  expect(second.output).toContain('Another drill of c2 has not returned')
  expect((await host.type('baton drill --finish hung-up').ended).output).toContain('still runs the drill')
  drill.closeOutput()
  process.kill(drill.pid, 'SIGHUP')
  expect((await drill.ended).status).toBe(78)
  const { findings } = await host.report('hung-up')
  expect(findings).toMatchObject({ verdict: 'interrupted', isWhole: true, gaveUp: { detail: 'SIGHUP' } })
  await expectWhole()
})

test('[DR5] after kill -9, a second process starts the hosts, returns the master and says so', TIMEOUT, async () => {
  await ready()
  const drill = host.type(`${OF_C2} ${CRASH} --out killed`)
  await drill.says(/carry the load/)
  process.kill(drill.pid, 'SIGKILL')
  expect((await drill.ended).output).toMatch(/INTERRUPTED[\s\S]*the drill was interrupted; the network is whole/)
  expect((await host.report('killed')).findings).toMatchObject({ gaveUp: { kind: 'killed' }, clusters: [{ lost: [] }] })
  await expectWhole()
})

test(
  '[DR5] when both processes are lost, the arbiter has the return, and --finish does it at once',
  TIMEOUT,
  async () => {
    await ready()
    const drill = host.type(`${OF_C2} --out lost`)
    await drill.says(/carry the load/)
    for (const { pid } of await processesWhere(({ parent }) => parent === drill.pid)) process.kill(pid, 'SIGKILL')
    process.kill(drill.pid, 'SIGKILL')
    await drill.ended
    const { state } = await askArbiter(network, 'c2', (arbiter) => arbiter.status('c2'))
    expect(state).toMatchObject({ master: 'c2-n2', switchover: { to: 'c2-n1', due: false } })
    expect((await host.type('baton drill --finish lost').ended).output).toContain('the network is whole')
    await expectWhole()
  },
)

test('[DR4] a drill gives up and returns when a client waits longer than the bound', TIMEOUT, async () => {
  await ready()
  const drill = host.type(`${OF_C2} --max-outage 5s --out outage`)
  await drill.says(/carry the load/)
  const frozen = ['c3-n1', 'c3-n2', 'c4-n1', 'c4-n2'].map((node) => network.node(node))
  for (const node of frozen) node.freeze()
  await drill.says(/gives up: a probe of c2 has waited more than 5 s/).finally(() => frozen.map((node) => node.thaw()))
  expect((await drill.ended).output).toContain('the drill has failed; the network is whole')
  expect((await host.report('outage')).findings.deviations).toEqual([{ code: 'outage', names: ['c2'] }])
  expect((await network.master('c2')).name).toBe('c2-n1')
  // The frozen clusters may have changed their masters, and the next tests expect all at home.
  await ready()
  for (const cluster of ['c3', 'c4']) {
    const home = `${cluster}-n1`
    const returnHome = async () => {
      if ((await network.master(cluster)).name !== home)
        await operate(network, cluster, 'switchover', cluster, '--to', home)
      return (await network.master(cluster)).name
    }
    await expect.poll(returnHome, { timeout: 60_000, interval: 1_000 }).toBe(home)
  }
})

test('[DR2, DR4] a stop command that fails, or that stops cleanly, is no crash', TIMEOUT, async () => {
  await ready()
  const failing = `${OF_C2} --yes --stop 'echo no such host; exit 1' --start true --out failing`
  expect((await host.type(failing).ended).output).toMatch(/FAILED.*stop command has failed\. \(no such host\)/)
  const clean = `${OF_C2} ${CRASH.replace('off', 'stop')} --hold 1s --out clean`
  expect((await host.type(clean).ended).output).toMatch(/FAILED.*has handed over.*The network is whole/)
})

test('[DR1] two drills that begin at once see each other', TIMEOUT, async () => {
  await ready()
  const both = ['c2', 'c3'].map((cluster) => {
    return host.type(
      `baton drill ${cluster} --token ${cluster}.token --key ann.key.json --hold 3s --out at-once-${cluster}`,
    )
  })
  const refused = (await Promise.all(both.map(({ ended }) => ended))).filter(({ status }) => status !== 0)
  expect(refused).not.toEqual([])
  for (const { output } of refused) expect(output).toMatch(/Another drill of c[23]|The master of c[23] has changed/)
  await expectWhole()
})

test(
  '[DR1] a drill refuses to begin while another member lacks its standby, unless the operator accepts that',
  TIMEOUT,
  async () => {
    await ready()
    const { name } = await network.master('c4')
    const standby = name === 'c4-n1' ? 'c4-n2' : 'c4-n1'
    await network.node(standby).kill()
    const dryRun = async (more = '') => (await host.type(`${OF_C2} --dry-run ${more}`).ended).output
    await expect.poll(() => dryRun(), { timeout: 60_000, interval: 1_000 }).toContain(`${standby} is down`)
    expect((await host.type(`${OF_C2} --out weak`).ended).status).toBe(78)
    expect(await dryRun('--despite c4')).toContain('could begin')
  },
)
