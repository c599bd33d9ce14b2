/** Drills of other kinds: with an engine, an own arbiter, a relay, other keys, and of a member that genesis does not have. */

import { appendFileSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import { boundTo } from '@baton/shared/trust/binding'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { NetworkFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { loadKey } from '../../../node-runtime/src/setup/identity/load-key.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { decideChange, untilStanding } from '../../../node-runtime/src/trial/local-network/members.ts'
import { DrillHost } from '../../support/e2e/drill.ts'
import { E2eNetwork, type E2eOptions } from '../../support/e2e/network.ts'
import { keepSampleDrill, sampleKey } from '../../support/samples/drill.ts'

const TIMEOUT = { timeout: 300_000 }

async function started(options: E2eOptions) {
  const network = await E2eNetwork.start({ preset: 'wan', policy: { settleTimeMs: 1_000 }, ...options })
  const host = new DrillHost(network)
  onTestFinished(() => host.end().finally(() => network.stop()))
  await host.writeTokens()
  writeFileSync(host.at('ann.key.json'), await exportPrivateJwk(await sampleKey()))
  const drill = async (options: string) => (await host.type(`baton drill c1 --token c1.token ${options}`).ended).output
  await expect.poll(() => drill('--dry-run'), { timeout: 60_000, interval: 1_000 }).toContain('could begin')
  return { network, host, drill }
}

/** A node takes part in the chain while it has a file in `members`, and cannot begin to while `broken` has one. */
function withEngine({ folder, nodes }: NetworkFiles): void {
  const commands = {
    fence: 'true',
    promote: `test ! -e ${folder}/broken/$BATON_NODE && sleep 2 && touch ${folder}/members/$BATON_NODE`,
    demote: `rm -f ${folder}/members/$BATON_NODE`,
    probe: 'true',
  }
  for (const name of ['members', 'broken']) mkdirSync(join(folder, name))
  const lines = Object.entries(commands).map(([name, line]) => `${name} = ${JSON.stringify(['sh', '-c', line])}`)
  for (const { configFile } of nodes) appendFileSync(configFile, `\n[engine]\nkind = "exec"\n${lines.join('\n')}\n`)
}

test(
  '[DR2, DR4] a drill waits until the engine of the new master takes part, and gives up if it does not',
  TIMEOUT,
  async () => {
    const { network, host, drill } = await started({ clusters: [2], rules: 2, prepare: withEngine })
    const file = (name: string, node: string) => join(network.files.folder, name, node)
    expect(await drill('--key ann.key.json --hold 2s --out engine')).toContain('PASSED')
    const { steps, findings } = await host.report('engine')
    expect(steps.find(({ kind }) => kind === 'moved')?.ms).toBeGreaterThan(2_000)
    expect(findings.untested).toContainEqual({ code: 'engine', names: ['c1'] })
    expect(existsSync(file('members', 'c1-n1'))).toBe(true)
    keepSampleDrill(host.at('genesis.json'), host.at('engine', 'report.json'))

    writeFileSync(file('broken', 'c1-n2'), '')
    const failing = host.type('baton drill c1 --token c1.token --key ann.key.json --max-switch 8s --out broken')
    await failing.says(/The drill gives up:/)
    rmSync(file('broken', 'c1-n2'))
    expect((await failing.ended).output).toMatch(/FAILED.*c1 does not vote with another master.*The network is whole/)
    expect(existsSync(file('members', 'c1-n1'))).toBe(true)
  },
)

test(
  '[DR3, DR5] a cluster with its own arbiter and the first ledger rules is drilled with the control plane, and without it until Ctrl-C',
  TIMEOUT,
  async () => {
    const { network, host, drill } = await started({ clusters: [3], majorities: ['c1'], rules: 1 })
    expect(await drill('--key ann.key.json --hold 1s --out mirrored')).toContain('PASSED')
    const urls = network.files.nodes.map(({ apiAddress }) => apiAddress)
    const nodes = `--authority-url http://${urls[1]} --url ${urls.join()}`
    const crash = "--yes --stop './power.sh off' --start './power.sh on'"
    const running = host.type(
      `baton drill c1 --token c1.token --key ${network.files.owners[0]!.keyFile} ${nodes} ${crash} --out own`,
    )
    await running.says(/carry the load/)
    process.kill(running.pid, 'SIGINT')
    expect((await running.ended).output).toContain('the drill was interrupted; the network is whole')
    const { findings } = await host.report('own')
    expect(findings).toMatchObject({
      signerAdmittedBy: ['c1'],
      clusters: [{ lost: [], after: { master: expect.stringMatching(/n[13]/) } }],
    })
    expect(findings.untested).toContainEqual({ code: 'no-events', names: ['c1'] })
  },
)

test('[DR5, DR6] a signer command signs also after kill -9, and an encrypted key after --finish', TIMEOUT, async () => {
  const { network, host, drill } = await started({
    clusters: [2],
    policy: { settleTimeMs: 1_000, switchesPerHour: 100 },
  })
  const killedIn = async (options: string) => {
    const running = host.type(`baton drill c1 --token c1.token ${options}`)
    await running.says(/carry the load/)
    process.kill(running.pid, 'SIGKILL')
    return (await running.ended).output
  }
  const { keyFile } = network.files.owners[0]!
  const signer = `cat > $$.bytes; openssl pkeyutl -sign -rawin -inkey ${keyFile} -in $$.bytes | base64; rm $$.bytes`
  const outside = `--signer-command '${signer}' --public-key=${(await loadKey(keyFile)).publicKey}`
  expect(await killedIn(`${outside} --out outside`)).toMatch(/INTERRUPTED[\s\S]*Signed with a key of c1/)

  // As a passphrase that is typed, this one is gone when the second process needs it.
  vi.stubEnv('BATON_PASSPHRASE_FILE', host.at('passphrase'))
  onTestFinished(() => void vi.unstubAllEnvs())
  writeFileSync(host.at('passphrase'), 'a long passphrase')
  await host.type('baton key create --passphrase --out sealed.json').ended
  await expect.poll(() => drill('--dry-run'), { timeout: 60_000, interval: 1_000 }).toContain('could begin')
  const sealed = killedIn('--key sealed.json --out sealed')
  await expect.poll(() => existsSync(host.at('sealed')), { timeout: 60_000 }).toBe(true)
  renameSync(host.at('passphrase'), host.at('away'))
  expect(await sealed).toMatch(/The network is whole[\s\S]*the drill has no report[\s\S]*--finish/)
  renameSync(host.at('away'), host.at('passphrase'))
  expect((await host.type('baton drill --finish sealed').ended).output).toContain('INTERRUPTED')
  for (const folder of ['outside', 'sealed'])
    expect((await host.type(`baton verify ${folder}/report.html`).ended).output).toMatch(/^valid/)
})

test(
  '[DR7] a running network whose members only dial does not survive the loss of its last relay',
  TIMEOUT,
  async () => {
    const [relay, dead] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
    const links = `\n[links]\ndialOnly = true\nrelays = ["${relay}", "${dead}"]\n`
    const network = await E2eNetwork.start({
      clusters: [1, 1],
      preset: 'wan',
      prepare({ nodes }) {
        for (const { configFile } of nodes) appendFileSync(configFile, links)
      },
    })
    const host = new DrillHost(network)
    onTestFinished(() => host.end().finally(() => network.stop()))
    await host.writeTokens()
    host.type(`baton relay run --genesis genesis.json --data relay --listen ${relay}`)
    const check = async (what: string) => (await host.type(`baton network check ${what}`).ended).output
    await expect
      .poll(() => check('--token c1.token'), { timeout: 90_000, interval: 1_000 })
      .toContain(`Without the relay ${relay}, the chain stops`)
    expect(await check(network.files.folder)).toMatch(/a relay +2 +0 +2 +0 /)
  },
)

test(
  '[DR1, DR6] a newcomer is drilled as an observer and as a voter, and a report verifies across a change',
  TIMEOUT,
  async () => {
    const { network, host } = await started({ clusters: [2] })
    const cluster = 'c2' as ClusterId
    const client = network.client(['c1-n1', 'c1-n2'])
    const newcomer = { cluster, nodes: 2, preset: 'wan', policy: { settleTimeMs: 1_000 } } as const
    const { member, nodes, nodeKeys, ownerKeyFile } = await network.newcomer(newcomer)
    await decideChange(network.files, client, { kind: 'admit', member })
    for (const { node } of nodes) network.start(node)
    const times = { issuedAt: Date.now() as UnixMs, expiresAt: (Date.now() + 3_600_000) as UnixMs }
    const token = {
      network: network.files.genesis.network,
      cluster,
      name: 'Bob',
      role: 'operator',
      id: 'bob',
      ...times,
    } as const
    writeFileSync(
      host.at('c2.token'),
      await signStatement(
        'operatorToken',
        token,
        (await loadKey(ownerKeyFile)).privateKey,
        boundTo(network.files.genesis),
      ),
    )
    const typed = async (line: string) => (await host.type(line).ended).output
    const drill = `baton drill c2 --token c2.token --key ${ownerKeyFile} --hold 1s`
    await expect.poll(() => typed(`${drill} --dry-run`), { timeout: 90_000, interval: 1_000 }).toContain('could begin')
    expect(await typed(`${drill} --out observer`)).toContain('PASSED')
    expect((await host.report('observer')).findings.untested).toContainEqual({ code: 'no-vote', names: ['c2'] })

    const across = host.type('baton drill c1 --token c1.token --key ann.key.json --max-outage 1m --out across')
    await across.says(/carry the load/)
    await decideChange(network.files, client, { kind: 'promote', cluster, nodeKeys })
    await untilStanding(client, cluster, 'voter')
    process.kill(across.pid, 'SIGTERM')
    expect((await across.ended).output).toMatch(/INTERRUPTED[\s\S]*c1-n1 > c1-n2 > c1-n1/)
    expect(await typed(`${drill} --out voter`)).toMatch(/PASSED[\s\S]*c2-n1 > c2-n2 > c2-n1[\s\S]*a key of c2/)

    await Promise.all(network.nodes.map((node) => node.kill()))
    for (const folder of ['observer', 'across', 'voter'])
      expect(await typed(`baton verify ${folder}/report.json`)).toMatch(/^valid/)
  },
)

test(
  '[DR5, MJ1] three hosts at three sites pass the checks for going live with the address of a node alone',
  TIMEOUT,
  async () => {
    const { network, host, drill } = await started({ clusters: [3], sites: ['x', 'y', 'z'], majorities: ['c1'] })
    const node = `--authority-url http://${network.node('c1-n3').files.apiAddress}`
    // A node at the home site would become the standby again by itself.
    expect(await host.type(`baton switchover c1 --to c1-n2 --token c1.token ${node}`).ended).toMatchObject({
      status: 0,
    })
    await expect.poll(() => drill(`${node} --dry-run`), { timeout: 60_000, interval: 1_000 }).toContain('could begin')
    expect((await host.type(`baton policy show ${node}`).ended).output).toMatch(/^c1 +0 +wan/m)
    expect((await host.type(`baton network check --token c1.token ${node}`).ended).output).toContain('as it runs now')
    const crash = "--yes --stop './power.sh off' --start './power.sh on' --hold 5s --max-return 90s"
    expect(await drill(`--key ann.key.json ${node} ${crash} --out three`)).toMatch(/PASSED.*These masters stay/s)
  },
)
