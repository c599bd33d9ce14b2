/** What docs/network/kubernetes.md promises. `main.ts` runs this without a network. Arguments: the folder for all files, and that of the release. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFileSync, globSync, mkdirSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { before, describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { BatonClient, loadContext, loadKey } from '../../node-runtime/src/client/index.ts'
import { VERSION } from '../../node-runtime/src/platform/program/version.ts'
import { getUnverified } from '../support/connections/get-unverified.ts'
import { makeAuthority } from '../support/connections/x509.ts'
import { api, BRIDGE, type Resource, startKubernetes, watch } from './api-server.ts'
import { startChain } from './chain.ts'
import { commandOf, unpackImages } from './images.ts'
import { Kubelet } from './kubelet.ts'
import { run, until } from './run.ts'
import { proxyTo, type ServiceProxy } from './service.ts'

const [folder, release] = process.argv.slice(2) as [string, string]
const HOSTS = {
  'host-a': 'zone-a',
  'host-a2': 'zone-a',
  'host-b': 'zone-b',
  'host-b2': 'zone-b',
  'host-c': 'zone-c',
  'host-c2': 'zone-c',
}
const ANSWER_MS_MAX = 5_000
const kubelet = new Kubelet(folder)
const authority = await makeAuthority('the bank')
writeFileSync(join(folder, 'ca.pem'), authority.ca)
process.env.NODE_EXTRA_CA_CERTS = join(folder, 'ca.pem')

const type = (line: string, ...more: string[]) => run([...line.split(' '), ...more], { cwd: folder })
const baton = (line: string, ...more: string[]) =>
  run([...commandOf(kubelet.images.get(`baton-control-plane:${VERSION}`)!), ...line.split(' '), ...more], {
    cwd: folder,
  })
const isReady = ({ status, metadata }: Resource) =>
  metadata.deletionTimestamp === undefined &&
  status.conditions?.some(({ type, status }: Resource) => type === 'Ready' && status === 'True')
/** The folder of the network in each namespace. */
const NETWORKS: Readonly<Record<string, string>> = { baton: 'trade', stalled: 'pair', chain: 'cluster' }
const contextOf = (namespace: string) => loadContext(join(folder, NETWORKS[namespace]!, 'access/context.json'))

async function ask({ metadata, status }: Resource, path: string): Promise<Resource> {
  const { apiToken } = (await contextOf(metadata.namespace)).clusters[0]!
  return JSON.parse((await getUnverified(`https://${status.podIP}:7101${path}`, ANSWER_MS_MAX, apiToken)).body)
}

/** @returns the options of `baton kubernetes write` for a control plane with a certificate of the bank's own authority */
async function withCertificate(namespace: string): Promise<string> {
  const { certificate, key } = await authority.issue(`baton-control-plane.${namespace}.svc`)
  writeFileSync(join(folder, `${namespace}.pem`), certificate)
  writeFileSync(join(folder, `${namespace}.key`), key, { mode: 0o600 })
  return `--certificate ${namespace}.pem --certificate-key ${namespace}.key --authority-ca ca.pem`
}

async function pods(namespace: string): Promise<Resource[]> {
  return (await api('GET', `/api/v1/namespaces/${namespace}/pods?labelSelector=baton/node`)).items
}

/** The pod of the master, when all three are ready and the cluster could lose any of them. */
function whole(namespace: string): Promise<Resource> {
  return until(`the nodes in ${namespace} are ready`, async () => {
    const ready = (await pods(namespace)).filter(isReady)
    const answers = await Promise.all(ready.map((pod) => ask(pod, '/can-stop')))
    return (
      answers.filter(({ canStop }) => canStop).length === 3 && ready[answers.findIndex(({ role }) => role === 'master')]
    )
  })
}

/** Under the strictest standard for pods. All but the Secrets comes from version control. */
async function install(namespace: string): Promise<void> {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
  await api('POST', '/api/v1/namespaces', { metadata: { name: namespace, labels } })
  for (const line of ['init', 'add .', `checkout-index --all --prefix=../${namespace}-clone/`])
    await type(`git -C ${namespace} ${line}`)
  await type(`kubectl apply --server-side -f ${namespace}/secrets.yaml`)
  await type(`kubectl apply --server-side -k ${namespace}-clone`)
  await type(`promtool check config --syntax-only ${namespace}/monitoring/prometheus.yml`)
}

const evict = ({ metadata: { name, namespace } }: Resource) =>
  api('POST', `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name },
  })

// After a failure of the stand-in, every further wait would be in vain.
for (const event of ['uncaughtException', 'unhandledRejection']) {
  process.prependListener(event as 'uncaughtException', (error) => {
    console.error(error)
    process.exit(1)
  })
}

before(async () => {
  const [images] = await Promise.all([unpackImages(release, folder), startKubernetes(folder)])
  for (const [tag, image] of images) kubelet.images.set(tag, image)
  await kubelet.start(HOSTS)
})

describe('a member with its own control plane, under an assigned user', () => {
  const writes = { acknowledged: [] as string[], failed: [] as unknown[], open: 0, longestMs: 0 }
  let service: ServiceProxy
  let client: BatonClient
  let load: NodeJS.Timeout
  const more = (count: number) => {
    const enough = writes.acknowledged.length + count
    return until(`${count} more writes`, () => writes.acknowledged.length >= enough)
  }
  /** Whatever the step does, every write succeeds and the Service keeps an endpoint. */
  const underLoad = (title: string, step: (master: Resource) => Promise<void>) =>
    test(title, async (context) => {
      const master = await whole('baton')
      writes.longestMs = 0
      await step(master)
      await whole('baton')
      await more(10)
      context.diagnostic(
        `${writes.acknowledged.length} writes so far; the longest took ${Math.round(writes.longestMs)} ms; least endpoints: ${service.endpoints.least}`,
      )
      assert.deepEqual(writes.failed, [])
      assert.ok(service.endpoints.least > 0)
    })

  before(async () => {
    await baton(
      'network init --network trade --out trade --layout custom --clusters c1 --sites x,y,z --preset metro --host {node}.baton.svc',
      '--authority-url=https://baton-control-plane.baton.svc:8787',
      '--control-plane-site=z',
    )
    await baton(
      'operator create --cluster c1 --name Ann --role operator --expires 1h --out ann.token --genesis trade/genesis.json --owner-key trade/owners/c1.key.pem',
    )
    await baton(
      `kubernetes write --openshift --namespace baton --zones x=zone-a,y=zone-b,z=zone-c --out baton --authority-key trade/authority/authority.key.json ${await withCertificate('baton')}`,
      `--api-server=${BRIDGE.address}/32`,
      ...globSync('trade/{nodes/c1-*,control-plane}', { cwd: folder }),
    )
    await install('baton')
    service = await proxyTo('baton', 'c1-api')
    await whole('baton')
    await until('the Service has all nodes', () => service.endpoints.now === 3)
    service.forget()
    const { genesis, clusters } = await contextOf('baton')
    const urls = [`https://${service.url}`]
    client = new BatonClient({ urls, genesis, clusters: clusters.map((cluster) => ({ ...cluster, urls })) })
    const pair = await generateKeyPair()
    const owner = await loadKey(join(folder, 'trade/owners/c1.key.pem'))
    await client.execute(owner, {
      kind: 'admit',
      member: genesis.clusters[0]!.cluster,
      key: pair.publicKey,
      agent: false,
    })
    let count = 0
    load = setInterval(async () => {
      const [key, began] = [`c1/write-${count++}`, performance.now()]
      writes.open += 1
      await client.execute(pair, { kind: 'put', key, value: 'x' }).then(
        () => writes.acknowledged.push(key),
        (error) => writes.failed.push(error),
      )
      writes.open -= 1
      writes.longestMs = Math.max(writes.longestMs, performance.now() - began)
    }, 200)
  })

  underLoad(
    'a drain moves the master within its site, and the budget refuses a second pod meanwhile',
    async (master) => {
      const { nodeName } = master.spec
      const drained = type(`kubectl drain ${nodeName} --delete-emptydir-data --timeout=120s`)
      await until('the pod ends', async () => (await pods('baton')).some(({ metadata }) => metadata.deletionTimestamp))
      await assert.rejects(evict((await pods('baton')).find(isReady)), /429/)
      await drained
      await whole('baton')
      const hosts = (await pods('baton')).map(({ spec }) => spec.nodeName as keyof typeof HOSTS)
      assert.deepEqual(
        hosts.map((host) => HOSTS[host]),
        ['zone-a', 'zone-b', 'zone-c'],
      )
      assert.ok(!hosts.includes(nodeName))
      await type(`kubectl uncordon ${nodeName}`)
    },
  )

  underLoad(
    'an upgrade stops at an image that is missing; the next run mends that pod, and takes the master last by one switchover',
    async (master) => {
      const { epoch } = await ask(master, '/v1/status')
      const { clusterIP } = (await api('GET', '/api/v1/namespaces/baton/services/baton-control-plane')).spec
      writeFileSync(join(folder, 'hosts'), `127.0.0.1 localhost\n${clusterIP} baton-control-plane.baton.svc\n`)
      await type('mount --bind hosts /etc/hosts')
      const roll = (options: string) =>
        baton(
          `roll c1 --namespace baton --hold 1s --json --authority-url https://baton-control-plane.baton.svc:8787 --token ann.token ${options}`,
        )
      await assert.rejects(roll('--image baton:missing --wait 12s'), /is not back/)
      const broken = (await pods('baton')).filter((pod) => !isReady(pod))
      assert.equal(broken.length, 1)
      // No earlier release has an image.
      kubelet.images.set('baton:next', kubelet.images.get(`baton:${VERSION}`)!)
      const lines = (await roll(`--image baton:next --wait 2m --first ${broken[0].metadata.labels['baton/node']}`))
        .trim()
        .split('\n')
      const { restarted } = JSON.parse(lines.at(-1)!)
      assert.deepEqual([restarted.length, restarted.at(-1)], [3, master.metadata.labels['baton/node']])
      assert.deepEqual(
        (await pods('baton')).map(({ spec }) => spec.containers[0].image),
        Array(3).fill('baton:next'),
      )
      assert.equal((await ask(await whole('baton'), '/v1/status')).epoch, epoch + 1)
    },
  )

  underLoad(
    'without the control plane all nodes stay in the Service, and an evicted master runs on until it is back',
    async (master) => {
      await until('the Service has all nodes', () => service.endpoints.now === 3)
      await type('kubectl scale --namespace baton statefulset/baton-control-plane --replicas=0')
      await until('the master misses its arbiter', async () => !(await ask(master, '/can-stop')).canStop)
      // Longer than a readiness probe needs to fail.
      await Promise.all([more(20), sleep(12_000)])
      assert.equal(service.endpoints.now, 3)
      await evict(master)
      await more(25)
      assert.equal((await ask(master, '/master')).role, 'master')
      await type('kubectl scale --namespace baton statefulset/baton-control-plane --replicas=1')
    },
  )

  underLoad(
    'of a master and its standby that are deleted together, one waits until the other is back',
    async (master) => {
      const { syncSet } = await ask(master, '/v1/status')
      const both = (await pods('baton')).filter(({ metadata }) => syncSet.includes(metadata.labels['baton/node']))
      assert.equal(both.length, 2)
      // A pod may be replaced between two looks, so follow every change.
      const running = new Set<string>()
      let leastRunning = 3
      await watch('/api/v1/namespaces/baton/pods', ({ metadata: { uid, labels }, status }, isDeleted) => {
        if (!isDeleted && labels['baton/node'] && status.containerStatuses?.[0].state.running) running.add(uid)
        else if (running.delete(uid)) leastRunning = Math.min(leastRunning, running.size)
      })
      await type('kubectl delete pod --wait=false --namespace baton', ...both.map(({ metadata }) => metadata.name))
      await until('both pods are replaced', async () =>
        (await pods('baton')).every(({ metadata }) => metadata.deletionTimestamp === undefined),
      )
      assert.equal(leastRunning, 2)
    },
  )

  test('the chain has every acknowledged write, and no container has crashed', async () => {
    clearInterval(load)
    await until('all writes have ended', () => writes.open === 0)
    assert.deepEqual(writes.failed, [])
    for (const key of writes.acknowledged) assert.ok((await client.query(`record/${key}`)).value, key)
    for (const { status } of await pods('baton')) assert.equal(status.containerStatuses[0].restartCount, 0)
    await type('kubectl delete --wait=false --grace-period=1 --namespace baton statefulsets,pods --all')
  })
})

test('a stall that another member causes blocks no drain, and a node without a pod does', async () => {
  await baton(
    'network init --network pair --out pair --layout custom --clusters c1,c2 --sites x,y,z --preset metro --host {node}.stalled.svc',
    '--authority-url=https://baton-control-plane.stalled.svc:8787',
  )
  await baton(
    `kubernetes write --namespace stalled --zones x=zone-a,y=zone-b,z=zone-c --out stalled --authority-key pair/authority/authority.key.json ${await withCertificate('stalled')}`,
    ...globSync('pair/{nodes/c1-*,control-plane}', { cwd: folder }),
  )
  await install('stalled')
  const master = await whole('stalled')
  assert.match((await ask(master, '/ready')).why, /too few masters/)
  const { syncSet } = await ask(master, '/v1/status')
  const ordinary = (await pods('stalled')).find(({ metadata }) => !syncSet.includes(metadata.labels['baton/node']))
  const budgetHas = (healthy: number) =>
    until(`the budget counts ${healthy} pods`, async () => {
      const { status } = await api('GET', '/apis/policy/v1/namespaces/stalled/poddisruptionbudgets/c1')
      return status.currentHealthy === healthy && status.expectedPods === healthy
    })
  const scale = (to: number) =>
    type(`kubectl scale --namespace stalled statefulset/${ordinary.metadata.labels['baton/node']} --replicas=${to}`)
  await scale(0)
  await budgetHas(2)
  await assert.rejects(evict(master), /429/)
  await scale(1)
  await budgetHas(3)
  await type(
    `kubectl drain ${master.spec.nodeName} --pod-selector=baton/network=pair --delete-emptydir-data --timeout=60s`,
  )
  await type(`kubectl uncordon ${master.spec.nodeName}`)
  await whole('stalled')
  await type('kubectl delete --wait=false --grace-period=1 --namespace stalled statefulsets,pods --all')
})

test('a validator moves into three pods, and votes on through a roll without a token and an upgrade of its chain', async (context) => {
  const cometbft = process.env.COMETBFT!
  const image = kubelet.images.get(`baton:${VERSION}`)!
  /** As `COPY` after `FROM baton`. */
  const inImage = (path: string) => {
    mkdirSync(dirname(join(image.root, 'usr/local', path)), { recursive: true })
    return join(image.root, 'usr/local', path)
  }
  const supervisor = readFileSync(join(import.meta.dirname, 'cosmovisor.mjs'), 'utf8')
  writeFileSync(inImage('lib/cosmovisor.mjs'), `#!${commandOf(image)[0]!.slice(image.root.length)}\n${supervisor}`, {
    mode: 0o755,
  })
  symlinkSync('../lib/cosmovisor.mjs', inImage('bin/cosmovisor'))
  copyFileSync(cometbft, inImage('share/cosmovisor/genesis/bin/gaiad'))
  kubelet.images.set('validator:1', image)

  process.env.PATH = [dirname(cometbft), process.env.PATH].join(delimiter)
  const { old, height, hasVote } = await startChain(folder)
  await baton(
    'cometbft init old --hosts n1.chain.svc,n2.chain.svc,n3.chain.svc --program cometbft --whole-key --out cluster',
  )
  const program = /^ *(program = .*cosmovisor.*)$/m.exec(
    readFileSync(join(import.meta.dirname, '../../docs/validator/cometbft.md'), 'utf8'),
  )![1]!
  for (const file of globSync(join(folder, 'cluster/nodes/*/baton.toml')))
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^program = .*/m, program))
  await baton(
    'kubernetes write cluster/nodes/n1 cluster/nodes/n2 cluster/nodes/n3 --namespace chain --image validator:1 --zones n1=zone-a,n2=zone-b,n3=zone-c --out chain',
  )
  await install('chain')
  const master = await whole('chain')

  old.kill()
  await once(old, 'exit')
  const adopt = 'baton cometbft adopt --sign-state /dev/stdin --yes --config /etc/baton/baton.toml'
  await kubelet.exec(master, adopt.split(' '), readFileSync(join(folder, 'old/data/priv_validator_state.json'), 'utf8'))
  const votes = async () => {
    const since = await height()
    return until('a new block has the vote of the validator', async () => {
      const last = (await height()) - 1
      return last > since && (await hasVote(last)) && last
    })
  }
  const first = Number(await votes())
  const [earlier, { epoch, node }] = [await pods('chain'), await ask(await whole('chain'), '/v1/status')]
  const homes = ['n1', 'n2', 'n3'].map((name) => join(folder, `volumes/chain/data-${name}-0/engine`))
  copyFileSync(cometbft, inImage('share/cosmovisor/upgrades/v2/bin/gaiad'))
  kubelet.images.set('validator:2', image)
  const steps = await baton('roll validator --namespace chain --image validator:2 --hold 1s --wait 2m --json')
  const rolled = Array.from({ length: Number(await votes()) - first }, (_, at) => hasVote(first + at))
  const missed = (await Promise.all(rolled)).filter((voted) => !voted).length
  context.diagnostic(`the validator has missed ${missed} of ${rolled.length} blocks during the roll`)
  const { restarted } = JSON.parse(steps.trim().split('\n').at(-1)!)
  assert.deepEqual([restarted.length, restarted.at(-1)], [3, node])
  assert.equal((await ask(await whole('chain'), '/v1/status')).epoch, epoch + 1)
  for (const [at, { metadata, spec, status }] of (await pods('chain')).entries()) {
    assert.notEqual(metadata.uid, earlier[at].metadata.uid)
    assert.deepEqual(
      [spec.initContainers[0].image, spec.containers[0].image, status.containerStatuses[0].restartCount],
      ['validator:2', 'validator:2', 0],
    )
  }

  // As the SDK does at the height of an upgrade.
  const plan = JSON.stringify({ name: 'v2', height: await height() })
  for (const home of homes) writeFileSync(join(home, 'data/upgrade-info.json'), plan, { mode: 0o644 })
  const isUpgraded = (home: string) => readlinkSync(join(home, 'cosmovisor/current')).endsWith('/upgrades/v2')
  await until('all nodes run the new daemon', () => homes.every(isUpgraded))
  await votes()
  await whole('chain')
})
