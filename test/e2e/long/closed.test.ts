/**
 * Networks on hosts with namespaces of their own. One is founded with the commands of `docs/network/founding.md`, and no option on security. The other has
 * the open files of 0.6.0, and is closed while a program writes.
 */
import { once } from 'node:events'
import { cpSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { LIMITS } from '@baton/shared/base/limits'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { loadKey } from '../../../node-runtime/src/client/index.ts'
import { bundledWorker } from '../../../node-runtime/src/operator/control-plane/bundled-worker.ts'
import { addressesFrom } from '../../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { signBundle } from '../../support/e2e/bundle.ts'
import { startJavaBy } from '../../support/java/driver.ts'
import { MAVEN_MS } from '../../support/java/maven.ts'
import { writeTlsFiles } from '../../support/manual/by-hand.ts'
import { replaced } from '../../support/manual/host.ts'
import { type Host, Hosts } from '../../support/sites/hosts.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'

const PROGRAMS = join(import.meta.dirname, '../../support/sites')
const CONTROL_PLANE = 'https://baton.example.org:8787'
const NETWORK = '/v1/networks/{network}'
const CLUSTER = `${NETWORK}/clusters/{cluster}`
const HAPROXY_DEFAULTS = 'defaults\n  timeout connect 5s\n  timeout client 1m\n  timeout server 1m\n'
const WAIT = { timeout: 60_000, interval: 250 }

/** All that a node answers without a token: the verdicts for load balancers, and the files of the console. */
const PUBLIC_OF_NODE = ['/health', '/live', '/ready', '/can-stop', '/master', '/standby', '/console/']
/** All that the control plane answers without a token: what a client needs to find a master and to verify it, and whether it works. */
const PUBLIC_OF_CONTROL_PLANE = ['/healthz', NETWORK, `${NETWORK}/masters`, `${NETWORK}/notices`, `${CLUSTER}/health`]
/** Routes of the control plane that take no token, because they verify a signature in the request or in the session. */
const SIGNED = [
  `GET ${CLUSTER}/session`,
  ...['claims', 'reshapes', 'joins', 'renewals'].map((kind) => `POST ${CLUSTER}/${kind}`),
  ...['notices', 'changes'].map((kind) => `POST ${NETWORK}/${kind}`),
]
/** What an operator gives as a reason. */
const REASON = 'audit-of-the-vault'

describe('a network that is founded by the manual', () => {
  const hosts = new Hosts()
  let n1: Host, n2: Host, other: Host, plane: Host, c1: Host, c2: Host, app: Host, monitor: Host, stranger: Host
  let nodes: readonly Host[]
  /** The variables of a host that trusts the authority of the control plane's certificate. */
  let trust: Readonly<Record<string, string>>
  const asOperator = 'BATON_CONTEXT=ann.context.json'
  const asOwner = '--genesis trade/genesis.json --owner-key owner.json'
  const asClient = (command: string) => `BATON_CONTEXT=app.context.json ${command}`
  const put = (key: string, keyFile = 'app.key.json') =>
    asClient(`baton submit - --key ${keyFile} <<< '{"put":{"key":"${key}","value":"written"}}'`)
  const whole = () => c1.shown(`${asOperator} baton status`, /^c1 +c1-n\d +\w +standby/m)

  beforeAll(async () => {
    nodes = [
      await hosts.add('c1-n1.x.example.org'),
      await hosts.add('c1-n2.y.example.org'),
      await hosts.add('c2-n1.z.example.org'),
    ]
    ;[n1, n2, other] = nodes as [Host, Host, Host]
    plane = await hosts.add('baton.example.org')
    c1 = await hosts.add('owner-of-c1')
    c2 = await hosts.add('owner-of-c2')
    app = await hosts.add('app')
    monitor = await hosts.add('monitor')
    stranger = await hosts.add('stranger')
    trust = await writeTlsFiles(plane.folder)
    for (const host of [...nodes, plane, c1, c2, stranger]) Object.assign(host.variables, trust)
    for (const owner of [c1, c2]) {
      writeFileSync(owner.path('passphrase'), 'correct horse', { mode: 0o600 })
      owner.variables.BATON_PASSPHRASE_FILE = owner.path('passphrase')
    }

    const authorityKey = accountIn(await plane.done(founding('baton key create --out authority')))
    const keys: string[] = []
    for (const host of nodes) keys.push(accountIn(await host.done(founding('baton key create --out /var', on(host)))))
    for (const owner of [c1, c2]) await owner.done(founding('baton key create --passphrase'))
    await c1.done(founding('baton member create', { 'KEY-1': keys[0]!, 'KEY-2': keys[1]! }))
    const alone = founding('baton member create', { 'c1-n1,x,c1-n1.x': 'c2-n1,z,c2-n1.z', 'KEY-1': keys[2]! })
    await c2.done(alone.replace(/--node c1-n2\S+/, '').replaceAll(/(?<= )c1\b/g, 'c2'))
    c1.send('c1.member.json', plane)
    c2.send('c2.member.json', plane)
    await plane.done(founding('baton network assemble', { ' c3.member.json': '', 'AUTHORITY-KEY': authorityKey }))
    for (const host of [c1, c2, ...nodes]) plane.send('trade', host)
    const FINGERPRINT = /^fingerprint: (\S+)$/m.exec(await c1.done(founding('baton network review')))![1]!
    await plane.done(founding('baton control-plane write'))
    await plane.done('mv tls.pem tls.key control-plane/')
    plane.serve(founding('baton control-plane run').replace(/ --listen.*/, ''))
    await c1.shown(founding('baton control-plane check'), /2 of 2 answer/)
    for (const host of nodes) {
      await host.done(founding('baton network configure', { FINGERPRINT, ...on(host) }))
      startNode(host)
    }
    await c1.done(founding('baton operator create'))
    await whole()
    await c1.done(`${founding('export BATON_CONTEXT')}; ${founding('echo')}`)

    await c1.done(`baton operator create --role client --name app --expires 1d ${asOwner} --out app.token`)
    c1.send('app.context.json', app)
    const key = accountIn(await app.done('baton key create --out app.key.json'))
    await c1.done(
      `${asOperator} baton submit - --key owner.json <<< '{"admit":{"member":"c1","key":"${key}","agent":false}}'`,
    )
  }, 300_000)
  afterAll(() => hosts.close())

  test('[ID13] the first write from another host needs a context and a key, and the key must be admitted', async () => {
    expect(statSync(c1.path('app.context.json')).mode & 0o777).toBe(0o600)
    expect(await app.done(put('c1/first'))).toContain('1 executed')
    expect(await app.done(asClient('baton query record c1/first'))).toContain('written')
    await app.done('baton key create --out unknown.key.json')
    const refused = await app.run(put('unknown', 'unknown.key.json'))
    expect(refused).toMatchObject({ status: 65, output: expect.stringMatching(/admitted/) })
  })

  test('[ID13, ID14] on the host of a node, status and can-stop need no option, and nothing is open', async () => {
    for (const host of [n1, n2]) {
      const inFolder = `cd ${folderOf(host)} &&`
      expect(await host.shown(`${inFolder} baton status`, /^c1 +c1-n\d +\w +standby/m)).not.toContain('Still open')
      await host.shown(`${inFolder} baton can-stop --look`, /can stop/)
      await host.shown('baton status', /^c1 +c1-n\d +\w +master/m)
    }
  })

  test('[API12, ID11] each host has only its known ports, and none of them answers in plain text or without a certificate', async () => {
    for (const host of [...nodes, plane]) {
      const listening = (await host.done('ss -ltunH'))
        .trim()
        .split('\n')
        .map((line) => line.split(/\s+/)[4]!)
      const ports = listening
        .filter((address) => !/^(127\.|\[::1\])/.test(address))
        .map((address) => address.split(':').at(-1)!)
      expect(ports.sort()).toEqual(host === plane ? ['8787'] : ['7100', '7101'])
      for (const port of ports) {
        const plain = await ask(stranger, `http://${host.name}:${port}${host === plane ? '/healthz' : '/v1/status'}`)
        const isApi = port === '7101'
        expect(plain).toMatchObject(
          isApi ? { status: 503, body: expect.stringContaining('speaks HTTPS') } : { status: 0 },
        )
        expect(plain.body).not.toMatch(/trade|c\d-n\d/)
      }
      if (host !== plane) expect(await ask(stranger, `https://${host.name}:7100/`)).toEqual({ status: 403, body: '' })
    }
  })

  test('[API12, ID11] a stranger gets only the public routes, and they name no standby, no reason and no text of an operator', async () => {
    // Gives the nodes and the registry something to tell.
    await c1.done(`${asOperator} baton pause c1 --for 10m --reason ${REASON}`)
    onTestFinished(async () => void (await c1.done(`${asOperator} baton resume c1`)))
    expect(await c1.done(`${asOperator} baton explain c1 || true`)).toContain(REASON)
    const standby = await standbyOf([n1, n2])
    const secret = new RegExp([REASON, standby.name, '198\\.18\\.1\\.', 'pause', 'remedy'].join('|'))
    // The tokens of another network with the same names.
    await stranger.done(`baton network init --network trade --out own --layout custom --clusters c1,c2 --sites x`)
    const { apiToken, operatorToken } = JSON.parse(stranger.read('own/access/context.json')).clusters[0]
    const credentials = ['', ...[apiToken, operatorToken].map((token) => `--oauth2-bearer ${token}`)]

    const ofNode = await routesAt(c1, `https://${n1.name}:7101`, `--oauth2-bearer "$(cat app.token)"`)
    const servers = [
      ...nodes.map(({ name }) => ({
        url: `https://${name}:7101`,
        routes: ofNode,
        open: PUBLIC_OF_NODE,
        signed: [] as string[],
      })),
      { url: CONTROL_PLANE, routes: await routesAt(c1, CONTROL_PLANE), open: PUBLIC_OF_CONTROL_PLANE, signed: SIGNED },
    ]
    const wrong: string[] = []
    for (const { url, routes, open, signed } of servers) {
      expect(routes).toEqual(expect.arrayContaining([...open.map((path) => `GET ${path}`), ...signed]))
      for (const route of routes) {
        const [method, template] = route.split(' ') as [string, string]
        const path = replaced(template, { '{network}': 'trade', '{cluster}': 'c1', '{height}': '1' }).replace(
          /{\w+}/,
          'a'.repeat(64),
        )
        const request = method === 'GET' ? '' : `-X ${method} --json '{}'`
        const isOpen = method === 'GET' && open.includes(template)
        // These nodes are no arbiters, and have no registry.
        const isAbsent = url !== CONTROL_PLANE && template.startsWith(CLUSTER)
        const refusals = isAbsent ? [404] : signed.includes(route) ? [400, 401] : [401]
        for (const credential of credentials) {
          const { status, body } = await ask(stranger, url + path, `${request} ${credential}`)
          const isRight = isOpen
            ? [200, 503].includes(status) && !secret.test(body)
            : refusals.includes(status) && !new RegExp(`${REASON}|example\\.org`).test(body)
          if (!isRight) wrong.push(`${url} ${route} ${credential.slice(0, 15)}: ${status} ${body.slice(0, 300)}`)
        }
      }
    }
    expect(wrong).toEqual([])
  })

  test('[API12, ID3, ID8] a stranger cannot submit the transaction of an admitted key, and its statements change nothing', async () => {
    const { genesis } = JSON.parse(app.read('app.context.json'))
    const action = { kind: 'put', key: 'c1/relayed', value: 'written' } as const
    const { bytes } = await signBundle(
      genesis,
      (await loadKey(app.path('app.key.json'))) as never,
      50_000,
      action as never,
    )
    for (const host of [stranger, c1]) writeFileSync(host.path('transaction'), bytes)
    const post = `-H 'content-type: application/cbor' --data-binary @transaction`
    for (const { name } of nodes)
      expect((await ask(stranger, `https://${name}:7101/v1/transactions`, post)).status).toBe(401)
    expect((await app.run(asClient('baton query record c1/relayed'))).output).not.toContain('written')
    const withToken = await ask(
      c1,
      `https://${n1.name}:7101/v1/transactions`,
      `${post} --oauth2-bearer "$(cat app.token)"`,
    )
    expect(withToken.status).toBe(200)

    const known = () => c1.done(`${asOperator} baton node list && curl -s ${CONTROL_PLANE}/v1/networks/trade/notices`)
    const before = await known()
    await stranger.done('baton network init --network trade --out twin --layout custom --clusters c1,c2 --sites x')
    const asTwin = '--genesis twin/genesis.json --owner-key twin/owners/c1.key.pem'
    await stranger.done(`baton token create ${asTwin} --authority-url ${CONTROL_PLANE} --out join.token`)
    const joined = await stranger.run(
      'baton join --token-file join.token --data new --node c1-n9 --site x --host stranger',
    )
    expect(joined.status).not.toBe(0)
    const nodeKey = JSON.parse(await n1.done(`baton key show ${folderOf(n1)}/node.key.json --json`)).publicKey
    await stranger.done(`baton node revoke c1-n1 --key ${nodeKey} --reason none ${asTwin} --out revocation.jws --yes`)
    const notice = `--json '${JSON.stringify({ statement: stranger.read('revocation.jws').trim() })}'`
    expect(await ask(stranger, `${CONTROL_PLANE}/v1/networks/trade/notices`, notice)).toMatchObject({
      body: expect.stringContaining('STATEMENT_INVALID'),
    })
    expect(await known()).toBe(before)
  })

  test('[API12] a stranger takes no turn to stop, and its idle connections keep nobody out', async () => {
    const standby = await standbyOf([n1, n2])
    const master = standby === n1 ? n2 : n1
    await ask(stranger, `https://${standby.name}:7101/can-stop`)
    expect((await ask(stranger, `https://${standby.name}:7101/v1/stop-turn`, '-X POST')).status).toBe(401)
    await master.done('baton can-stop --look')

    const ports = [`${master.name}:7100`, `${master.name}:7101`, `${plane.name}:8787`]
    const idle = stranger.spawn(
      `ulimit -n 16384; exec node ${PROGRAMS}/idle-process.ts ${LIMITS.apiConnections + 100} ${ports.join(' ')}`,
    )
    onTestFinished(() => void idle.stdin.end())
    await once(idle.stdout, 'data')
    expect(await app.done(`${put('c1/crowded')} --url ${master.name}:7101 --retry-for 5`)).toContain('1 executed')
    await c1.done(`${asOperator} baton explain c1`)
    await standby.stop()
    startNode(standby)
    await whole()
  })

  test('[ID12] HAProxy finds the master, and Prometheus reads the metrics with api-ca.pem and a client token', async () => {
    await c1.done(`baton operator create --role client --name prometheus --expires 1y ${asOwner} --out api.token`)
    c1.send('api.token', monitor)
    writeFileSync(
      monitor.path('api-ca.pem'),
      [n1, n2].map((host) => host.read(`${folderOf(host)}/data/api-ca.pem`)).join(''),
    )
    const scraping = { tls_config: { ca_file: 'api-ca.pem' }, authorization: { credentials_file: 'api.token' } }
    const targets = [n1, n2].map(({ name }) => `${name}:7101`)
    const job = {
      job_name: 'baton',
      scheme: 'https',
      scrape_interval: '1s',
      ...scraping,
      static_configs: [{ targets }],
    }
    writeFileSync(monitor.path('prometheus.yml'), JSON.stringify({ scrape_configs: [job] }))
    monitor.serve(
      'prometheus --config.file prometheus.yml --storage.tsdb.path series --web.listen-address 127.0.0.1:9090',
    )
    await monitor.shown(`promtool query instant http://127.0.0.1:9090 'sum(up{job="baton"})'`, /=> 2 @/)
    await monitor.stop()

    const balancer = [
      'listen baton\n  bind 127.0.0.1:7101\n  option httpchk GET /master',
      '  default-server check check-ssl ca-file api-ca.pem inter 500ms fall 1 rise 1',
      ...targets.map((target, at) => `  server n${at} ${target}`),
    ]
    writeFileSync(monitor.path('haproxy.cfg'), `${HAPROXY_DEFAULTS}${balancer.join('\n')}\n`)
    monitor.serve('haproxy -db -f haproxy.cfg')
    onTestFinished(() => monitor.stop())
    await monitor.shown('for _ in 1 2 3 4; do curl -ksf https://127.0.0.1:7101/master; done', /("role":"master".*){4}/s)
    for (const target of targets) await monitor.done(`curl -sf --cacert api-ca.pem https://${target}/ready`)
  })

  test('[ID12, ID13] the Java client writes with a context, and refuses a node of another member', {
    timeout: MAVEN_MS,
  }, async () => {
    const java = await startJavaBy([...app.enter, 'java'])
    onTestFinished(java.stop)
    const context = app.path('app.context.json')
    const write = (key: string) => ({
      key: app.path('app.key.json'),
      actions: [{ kind: 'put', key, value: 'written' }],
    })
    await (await java.client({ context })).call('execute', write('c1/java'))
    expect(await app.done(asClient('baton query record c1/java'))).toContain('written')
    const misled = await java.client({ context, nodes: [`https://${other.name}:7101`], retryForMs: 2_000 })
    await expect(misled.call('execute', write('c1/misled'))).rejects.toMatchObject({
      message: expect.stringMatching(/SSLHandshakeException/),
    })
    const plain = java.client({ context, nodes: [`http://${n1.name}:7101`], token: c1.read('app.token') })
    await expect(plain).rejects.toMatchObject({
      type: 'IllegalArgumentException',
      message: expect.stringContaining('https://'),
    })
    expect(other.read('service.log')).not.toContain('it is for the nodes of c1')
  })

  test('[ID13] a program with a context writes through a killed master', async () => {
    const master = (await standbyOf([n1, n2])) === n1 ? n2 : n1
    const writer = startWriter(app, 'app.key.json app.context.json')
    await writer.writes()
    await master.stop('SIGKILL')
    await writer.writes()
    // The first node of the context may be the dead one.
    await app.shown(asClient('baton status || true'), /^c1 +c1-n\d +\w +master/m)
    startNode(master)
    await whole()
    expect(await writer.stop()).toEqual([])
  })

  test('[ID12, ID13] a node that joins is closed, and an earlier context can use it', async () => {
    const n3 = await hosts.add('c1-n3.z.example.org')
    Object.assign(n3.variables, trust)
    await c1.done(`baton token create --site z ${asOwner} --authority-url ${CONTROL_PLANE} --out join.token`)
    c1.send('join.token', n3)
    await n3.done(`baton join --token-file join.token --data ${folderOf(n3)} --node c1-n3 --host ${n3.name}`)
    startNode(n3)
    await n3.shown('baton status', /^c1 +c1-n3 +z +(ordinary|standby)/m)
    expect((await ask(stranger, `https://${n3.name}:7101/v1/status`)).status).toBe(401)
    expect(await app.done(`${put('c1/joined')} --url ${n3.name}:7101`)).toContain('1 executed')
  })

  test('[ID1, LE13] an owner without a context replaces its key, also on the ledger', async () => {
    await c2.done('baton key create --passphrase --out next.json')
    const rotate = `baton owner rotate-key ${asOwner} --new-owner-key next.json --authority-url ${CONTROL_PLANE}`
    expect(await c2.done(`${rotate} --out changes.jws`)).toContain('the old key has no rights on the ledger')
    c2.send('owner.json', other)
    c2.send('next.json', other)
    const admit = (key: string) =>
      other.run(
        `BATON_PASSPHRASE_FILE=${c2.path('passphrase')} baton submit - --key ${key} <<< '{"admit":{"member":"c2","key":"${newKey}","agent":false}}'`,
      )
    const newKey = accountIn(await c2.done('baton key create --out client.json'))
    expect(await admit('owner.json')).toMatchObject({ status: 65 })
    expect(await admit('next.json')).toMatchObject({ status: 0 })
  })

  async function standbyOf(pair: readonly [Host, Host]): Promise<Host> {
    await whole()
    return (await ask(stranger, `https://${pair[0].name}:7101/master`)).status === 200 ? pair[1] : pair[0]
  }
})

test('[ID14] status names what is open in a network of 0.6.0, and its commands close it while no write fails', {
  timeout: 480_000,
}, async () => {
  const hosts = new Hosts()
  onTestFinished(() => hosts.close())
  const [plane, owner] = [await hosts.add('baton.example.org'), await hosts.add('owner')]
  const clusters = planLayout({ layout: 'custom', clusters: ['c1'], sites: ['x', 'y', 'z'], nodesPerCluster: 3 })
  const files = await createNetwork({
    network: 'trade',
    out: owner.path('trade'),
    clusters,
    addressOf: addressesFrom('{node}.{site}.example.org', 7_100, clusters),
    authorityUrl: CONTROL_PLANE.replace('https', 'http'),
    preset: 'metro',
    settings: { isApiClosed: false },
    worker: await bundledWorker(),
  })
  await owner.done('rm -r trade/access')
  for (const folder of ['trade/control-plane', 'trade/authority']) owner.send(folder, plane)
  const trust = await writeTlsFiles(plane.folder)
  plane.serve(
    'baton control-plane run control-plane --authority-key authority/authority.key.json --listen 0.0.0.0:8787',
  )
  const nodes: Host[] = []
  for (const { node, site } of files.nodes) nodes.push(await hosts.add(`${node}.${site}.example.org`))
  for (const host of [owner, ...nodes]) Object.assign(host.variables, trust)
  for (const [at, host] of nodes.entries()) {
    mkdirSync(host.path('var/lib/baton'))
    cpSync(files.nodes[at]!.folder, host.path(folderOf(host)), { recursive: true })
    startNode(host)
  }
  const addresses = files.nodes.map(({ apiAddress }) => apiAddress)
  const status = await owner.shown(
    `baton status --url ${addresses[0]}`,
    /(Still open: .*\(c1-n\d, c1-n\d, c1-n\d\)[\s\S]*){5}/,
  )
  const fixOf = (why: string) => new RegExp(`^Still open: .*${why}.*\n +To close it: (.*)`, 'm').exec(status)![1]!
  const key = accountIn(await owner.done('baton key create --out app.key.json'))
  const earlier = startWriter(owner, `app.key.json ${addresses.join(' ')}`)
  await earlier.writes()

  const ownerKey = 'trade/owners/c1.key.pem'
  const atNode = `BATON_URL=${addresses[0]}`
  await owner.done(
    `${atNode} baton submit - --key ${ownerKey} <<< '{"admit":{"member":"c1","key":"${key}","agent":false}}'`,
  )
  for (const why of ['no member has admitted', 'format 1'])
    await owner.done(`export ${atNode}; ${/echo .*/.exec(fixOf(why))![0].replace('OWNER-KEY', ownerKey)}`)
  await earlier.writes()

  // As docs/network/access.md says: the control plane gets TLS at a second port.
  const withTls = 'https://baton.example.org:8788'
  const proxying = 'listen baton\n  bind :8788 ssl crt both.pem\n  server plain 127.0.0.1:8787\n'
  writeFileSync(plane.path('haproxy.cfg'), HAPROXY_DEFAULTS + proxying)
  const proxy = plane.spawn('awk 1 tls.pem tls.key > both.pem; exec haproxy -db -f haproxy.cfg')
  onTestFinished(() => void proxy.kill())
  await owner.shown(`baton control-plane check ${withTls} --genesis trade/genesis.json`, /1 of 1 answer/)
  const secure = /baton config secure [^;]*/.exec(fixOf('control plane'))![0].replace('https://ADDRESS', withTls)
  expect(fixOf('answers everybody')).toContain('baton config secure')
  const close = async (host: Host) => {
    const secured = await host.done(`cd ${folderOf(host)} && ${secure}`)
    await host.done(`cd ${folderOf(host)} && ${/^Next: (.*) && systemctl restart baton$/m.exec(secured)![1]}`)
    await host.stop()
    startNode(host)
    await host.shown('baton status || true', new RegExp(`^c1 +${nodeOf(host)} +\\w +(master|standby|ordinary)`, 'm'))
  }
  const asOwner = `--genesis trade/genesis.json --owner-key ${ownerKey}`
  await owner.done(
    `baton operator create --role client --name app --expires 1d ${asOwner} --url ${addresses.join()} --authority-url ${withTls} --out app.token`,
  )
  const [first, ...others] = nodes.toReversed() as [Host, ...Host[]]
  await close(first)
  const later = startWriter(owner, 'app.key.json app.context.json')
  await later.writes()
  expect(await earlier.stop()).toEqual([])
  for (const host of others) await close(host)
  await later.writes()

  owner.variables.BATON_CONTEXT = 'app.context.json'
  await owner.done(fixOf('one disk').replace('FILE', ownerKey))
  await owner.shown('baton status', /^(?![\s\S]*Still open)[\s\S]*standby/)
  await later.writes()
  expect(await later.stop()).toEqual([])
  for (const address of addresses) expect((await ask(plane, `https://${address}/v1/status`)).status).toBe(401)
})

/** The first command of the page that begins so, with these words replaced. The control plane has its own port. */
function founding(start: string, words: Readonly<Record<string, string>> = {}): string {
  const commands = shellBlocksOf(page('docs/network/founding.md').text).flatMap(({ text }) =>
    text
      .replaceAll(/\\\n\s*/g, '')
      .replaceAll(/ +#.*/g, '')
      .split('\n'),
  )
  const command = commands.find((line) => line.startsWith(start))
  if (command === undefined) throw new Error(`docs/network/founding.md has no command \`${start}\``)
  return replaced(command, { 'https://baton.example.org': CONTROL_PLANE, ...words })
}

function nodeOf({ name }: Host): string {
  return name.split('.')[0]!
}

function folderOf(host: Host): string {
  return `/var/lib/baton/${nodeOf(host)}`
}

/** The words of the page, for this host. */
function on(host: Host): Readonly<Record<string, string>> {
  return { '/var/lib/baton/c1-n1': folderOf(host) }
}

function startNode(host: Host): void {
  host.serve(`baton run --config ${folderOf(host)}/baton.toml`)
}

function accountIn(output: string): string {
  return /account: (\S+)/.exec(output)![1]!
}

/** One request that accepts any certificate. The status is 0 without an answer in HTTP. */
async function ask(from: Host, url: string, options = ''): Promise<{ status: number; body: string }> {
  const { output } = await from.run(`curl -ks --max-time 10 --write-out '%{http_code}' ${options} '${url}'`)
  return { status: Number(output.slice(-3)), body: output.slice(0, -3) }
}

/** Such as `GET /v1/status`, from the OpenAPI document of a server. */
async function routesAt(from: Host, url: string, options = ''): Promise<readonly string[]> {
  const { paths } = JSON.parse((await ask(from, `${url}/openapi.json`, options)).body)
  return Object.entries<object>(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  )
}

function startWriter(host: Host, words: string) {
  const writer = host.spawn(`exec node ${PROGRAMS}/writer-process.ts ${words} 2>&1`)
  const ended = once(writer, 'close')
  const lines: string[] = []
  createInterface(writer.stdout).on('line', (line) => lines.push(line))
  onTestFinished(() => void writer.kill())
  const failures = () => lines.filter((line) => line !== 'ok')
  return {
    /** Waits for more writes than can be under way now. */
    async writes() {
      const wanted = lines.length + 20
      await expect.poll(() => failures().length > 0 || lines.length >= wanted, WAIT).toBe(true)
      expect(failures()).toEqual([])
    },
    /** @returns the errors of the writes that have failed */
    async stop() {
      writer.stdin.end()
      expect(await ended).toEqual([0, null])
      return failures()
    },
  }
}
