/** `baton kubernetes write`. */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { parse, stringify } from 'smol-toml'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { parseAllDocuments, parse as parseYaml } from 'yaml'
import { copyPrograms, prepare } from '../../../node-runtime/src/cli/create/kubernetes-prepare.ts'
import { write } from '../../../node-runtime/src/cli/create/kubernetes-write.ts'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { controlPlaneManifests } from '../../../node-runtime/src/operator/kubernetes/control-plane-manifests.ts'
import { clusterManifests } from '../../../node-runtime/src/operator/kubernetes/node-manifests.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'

const root = mkdtempSync(join(tmpdir(), 'baton-manifests-'))
/** Names that YAML takes for other things. */
const NODES = [
  { node: 'no', site: 'y', host: 'no.bank.svc' },
  { node: '1e3', site: '010', host: 'far.example.org' },
  { node: 'local', site: 'y', host: '127.0.0.1' },
]
const folderOf = (node: string) => join(root, 'net/nodes', node)
const DEFAULTS = { namespace: 'bank', siteLabel: 'topology.kubernetes.io/zone', storage: '1Gi', cpu: '1' }
let outputs = 0

function put(file: string, content: string | Buffer): void {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, content, { mode: 0o600 })
}

async function written(nodes: readonly string[], options: object = {}) {
  const out = join(root, `out-${++outputs}`)
  await write(nodes.map(folderOf), { ...DEFAULTS, out, ...options })
  const files = readdirSync(out).filter((name) => name.endsWith('.yaml'))
  const objects = files.flatMap((name) =>
    parseAllDocuments(readFileSync(join(out, name), 'utf8'), { version: '1.1' }).map((one) => one.toJS()),
  )
  return {
    out,
    find: (kind: string, name: string) => objects.find((one) => one.kind === kind && one.metadata.name === name),
  }
}

beforeAll(async () => {
  vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  await createNetwork({
    network: 'trade',
    out: join(root, 'net'),
    clusters: [
      { cluster: 'on', nodes: NODES.map(({ node, site }) => ({ node, site, priority: 1 })), arbiter: 'majority' },
    ],
    addressOf(_, at) {
      const addresses = { peer: `${NODES[at]!.host}:7100`, api: `${NODES[at]!.host}:7101` }
      return { listen: addresses, advertise: addresses }
    },
    authorityUrl: null,
    preset: 'lan',
  })
  appendFileSync(join(folderOf('1e3'), 'baton.toml'), '\n[archive]\nfolder = "old-blocks"\n')
  put(join(root, 'elsewhere/secret'), 'the secret of the webhook')
  appendFileSync(
    join(folderOf('no'), 'baton.toml'),
    '\n[alerts]\nwebhook = "https://example.org/$(x)"\nsecret = "../../../elsewhere/secret"\n',
  )
})
afterAll(() => {
  vi.restoreAllMocks()
  rmSync(root, { recursive: true })
})

test('the files of a pod are a valid configuration with the same meaning, and only its own Secret has its key', async () => {
  const { out, find } = await written(['no', '1e3'])
  const mounted = join(root, 'mounted')
  for (const [name, text] of Object.entries<string>(find('ConfigMap', 'no').data)) put(join(mounted, name), text)
  for (const [name, text] of Object.entries<string>(find('Secret', 'no').data))
    put(join(mounted, name), Buffer.from(text, 'base64'))
  const [before, after] = [folderOf('no'), mounted].map((folder) => {
    const loaded = loadConfig(join(folder, 'baton.toml'))
    if (!loaded.ok) throw loaded.error
    return loaded.value
  })
  const { node, site, genesis, advertise, alerts, peers } = before!
  expect(after).toMatchObject({ node, site, genesis, advertise, alerts, peers, listen: { api: { host: '0.0.0.0' } } })
  expect(after!.api.names).toContain('on-api.bank.svc')
  const key = readFileSync(before!.keyFile)
  const holders = readdirSync(out, { recursive: true, encoding: 'utf8' }).filter((name) => {
    const text = statSync(join(out, name)).isFile() ? readFileSync(join(out, name), 'utf8') : ''
    return text.includes(key.toString('base64')) || text.includes(JSON.parse(String(key)).d)
  })
  expect([holders, statSync(join(out, 'secrets.yaml')).mode & 0o777]).toEqual([['secrets.yaml'], 0o600])
})

test('each node is pinned to its site, the cluster has one budget, and names stay text', async () => {
  const { find } = await written(['no', '1e3'], { zones: ['y=null'] })
  const zoneOf = (name: string) => Object.values(find('StatefulSet', name).spec.template.spec.nodeSelector)
  expect([zoneOf('no'), zoneOf('baton-1e3')]).toEqual([['null'], ['010']])
  expect(find('PodDisruptionBudget', 'on').spec).toMatchObject({
    maxUnavailable: 1,
    selector: { matchLabels: { 'baton/cluster': 'on' } },
  })
  expect(find('Service', 'no-peers')).toBeUndefined()
  expect(find('Service', 'baton-1e3-peers').spec).toMatchObject({ type: 'LoadBalancer', ports: [{ port: 7100 }] })
})

test('[EL13] a pod waits for the turn to stop', async () => {
  const { containers, terminationGracePeriodSeconds } = (await written(['no'])).find('StatefulSet', 'no').spec.template
    .spec
  expect([containers[0].args.at(-1), terminationGracePeriodSeconds]).toEqual(['--stop-wait=300s', 340])
})

test('the address of a webhook is in no file for version control', async () => {
  const { out } = await written(['no'])
  expect(readFileSync(join(out, 'node-no.yaml'), 'utf8')).not.toContain('example.org/$(x)')
})

test('a node that only dials gets no load balancer, and its API is closed although it has listened on loopback', async () => {
  const file = join(folderOf('1e3'), 'baton.toml')
  const before = readFileSync(file, 'utf8')
  onTestFinished(() => put(file, before))
  put(file, stringify({ ...parse(before), api: {}, links: { dialOnly: true } }))
  const printed = vi.mocked(process.stdout.write).mockClear()
  const { find } = await written(['1e3'])
  expect(find('Service', 'baton-1e3-peers')).toBeUndefined()
  expect(printed.mock.calls.join()).toContain('gets no load balancer')
  expect(parse(find('ConfigMap', 'baton-1e3').data['baton.toml']).api).toMatchObject({
    tls: true,
    tokens: 'api.tokens',
  })
})

test('a node with a share of a key is refused', async () => {
  put(join(folderOf('no'), 'data/shares/a.share.json'), '{}')
  onTestFinished(() => rmSync(join(folderOf('no'), 'data'), { recursive: true }))
  await expect(written(['no'])).rejects.toThrow(/signs with a share/)
})

test('a control plane shares no host with a node, and does not leave its registries behind', async () => {
  const folder = join(root, 'control-plane')
  put(join(folder, 'genesis.json'), readFileSync(join(root, 'net/genesis.json')))
  put(join(folder, 'key.json'), '{}')
  const source = { folder, image: 'i', keyFile: join(folder, 'key.json'), tls: null, clientAddressHeader: null }
  const placement = { ...DEFAULTS, zones: new Map(), storageClass: null, authorityCa: null }
  const set = controlPlaneManifests(source, placement).find(({ kind }) => kind === 'StatefulSet')
  const matchLabels = { 'app.kubernetes.io/name': 'baton' }
  expect(set).toHaveProperty(
    'spec.template.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution',
    [{ labelSelector: { matchLabels }, topologyKey: 'kubernetes.io/hostname' }],
  )
  expect((await written(['no'])).find('StatefulSet', 'no').spec.template.metadata.labels).toMatchObject(matchLabels)
  put(join(folder, 'data/databases/one.sqlite'), '')
  expect(() => controlPlaneManifests(source, placement)).toThrow(/would start without them/)
})

test('[RG14] a full disk fails no probe that restarts the control plane', () => {
  const folder = join(root, 'probed')
  put(join(folder, 'genesis.json'), readFileSync(join(root, 'net/genesis.json')))
  put(join(folder, 'key.json'), '{}')
  const source = { folder, image: 'i', keyFile: join(folder, 'key.json'), tls: null, clientAddressHeader: null }
  const manifests = controlPlaneManifests(source, {
    ...DEFAULTS,
    zones: new Map(),
    storageClass: null,
    authorityCa: null,
  })
  const set = manifests.find(({ kind }) => kind === 'StatefulSet')
  for (const probe of ['startupProbe', 'livenessProbe'])
    expect(set).toHaveProperty(`spec.template.spec.containers.0.${probe}.httpGet.path`, '/healthz?live')
})

test('an archive gets a volume of its own', async () => {
  const { find } = await written(['1e3'])
  const { volumes, containers } = find('StatefulSet', 'baton-1e3').spec.template.spec
  expect(volumes).toContainEqual({ name: 'archive', persistentVolumeClaim: { claimName: 'baton-1e3-archive' } })
  expect(containers[0].volumeMounts).toContainEqual({ name: 'archive', mountPath: '/mnt/archive' })
  expect(find('ConfigMap', 'baton-1e3').data['baton.toml']).toContain('folder = "/mnt/archive"')
})

test.each<[readonly string[], object, RegExp]>([
  [['local'], {}, /where its pod will not be/],
  [['no'], { namespace: 'other' }, /where its pod will not be/],
  [['no', 'no'], {}, /twice/],
  [['missing'], {}, /has no baton.toml/],
  [['no'], { zones: ['z=a'] }, /the site z/],
  [['no'], { namespace: 'Bank' }, /not the name of a namespace/],
  [['no'], { image: 'baton\nkind: Pod' }, /not the name of an image/],
  [['no'], { memory: '256Mi' }, /less than/],
  [['no'], { storage: '100' }, /not a size/],
  [['no'], { authorityKey: 'key.json' }, /folder is not named/],
])('%j with %j is refused, and nothing is written', async (nodes, options, message) => {
  await expect(written(nodes, options)).rejects.toThrow(message)
  expect(existsSync(join(root, `out-${outputs}`))).toBe(false)
})

test('a start renews the settings of a daemon, and never its keys or its sign state', () => {
  const [from, home] = [join(root, 'seed'), join(root, 'home')]
  const paths = ['config/config.toml', 'config/node_key.json', 'data/priv_validator_state.json']
  for (const text of ['first', 'second']) {
    for (const path of paths) put(join(from, path), text)
    prepare(from, home)
  }
  expect(paths.map((path) => readFileSync(join(home, path), 'utf8'))).toEqual(['second', 'first', 'first'])
})

test('[BK9] a job backs each node up from its volume, on its host, and counts as no node', async () => {
  const { find } = await written(['1e3'])
  const [node, job] = [find('StatefulSet', 'baton-1e3').spec, find('CronJob', 'baton-1e3').spec]
  const { metadata, spec } = job.jobTemplate.spec.template
  expect([metadata, job.schedule]).toEqual([undefined, expect.stringMatching(/^[1-5]?\d [0-3] \* \* \*$/)])
  const [beside] = spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution
  expect(beside.labelSelector).toEqual(node.selector)
  const [{ args, volumeMounts, livenessProbe }] = spec.containers
  expect([args.join(' '), livenessProbe]).toEqual([
    'backup --config /etc/baton/baton.toml --out /mnt/backups --keep 3 --max-age 2d',
    undefined,
  ])
  const claimAt = (path: string) => {
    const { name } = volumeMounts.find(({ mountPath }: { mountPath: string }) => mountPath === path)
    return spec.volumes.find((one: { name: string }) => one.name === name).persistentVolumeClaim.claimName
  }
  expect(['/var/lib/baton', '/mnt/backups'].map(claimAt)).toEqual(['data-baton-1e3-0', 'baton-1e3-backups'])
})

test('the kustomization lists only files for version control, and the command says how to apply the Secrets', async () => {
  const printed = vi.mocked(process.stdout.write).mockClear()
  const { out } = await written(['no'])
  const read = (name: string) => readFileSync(join(out, name), 'utf8')
  expect(parseYaml(read('kustomization.yaml')).resources).toEqual([
    'node-no.yaml',
    'cluster-on.yaml',
    'network-policy.yaml',
  ])
  expect(read('monitoring/api-ca.pem').match(/BEGIN .*/g)).toEqual(['BEGIN CERTIFICATE-----'])
  expect(read('.gitignore')).toBe('secrets.yaml\n')
  expect(printed.mock.calls.join()).toContain(`kubectl apply --server-side -f ${out}/secrets.yaml`)
})

test('a node and its backup have one SELinux level, except on OpenShift', async () => {
  const levels = async (options: object) =>
    readFileSync(join((await written(['no'], options)).out, 'node-no.yaml'), 'utf8').match(
      /(?<=seLinuxOptions:\s+level: "?)s0:c\d+,c\d+/g,
    )
  const both = (await levels({}))!
  expect([both, await levels({ openshift: true })]).toEqual([[both[0], both[0]], null])
})

test('the network policy has the port numbers of all nodes of the cluster', async () => {
  const file = join(folderOf('1e3'), 'baton.toml')
  const before = readFileSync(file, 'utf8')
  onTestFinished(() => put(file, before))
  put(file, before.replaceAll('far.example.org:71', 'far.example.org:72'))
  const { ingress } = (await written(['no', '1e3'])).find('NetworkPolicy', 'on').spec
  expect(ingress).toMatchObject([7100, 7101].map((port) => ({ ports: [{ port }, { port: port + 100 }] })))
})

test('for OpenShift, no pod names a user or a group', async () => {
  const manifests = async (options: object) =>
    readFileSync(join((await written(['no'], options)).out, 'node-no.yaml'), 'utf8')
  const named = (text: string) => text.match(/(runAsUser|runAsGroup|fsGroup):|runAsNonRoot: true/g)
  expect(named(await manifests({}))).toHaveLength(8)
  expect(named(await manifests({ openshift: true }))).toEqual(Array(2).fill('runAsNonRoot: true'))
})

test('the budget counts a node without a pod, or the command says why it cannot', async () => {
  const file = join(folderOf('local'), 'baton.toml')
  const before = readFileSync(file, 'utf8')
  onTestFinished(() => put(file, before))
  put(file, stringify({ ...parse(before), advertise: { peer: 'local.bank.svc:7100', api: 'local.bank.svc:7101' } }))
  const { minAvailable, maxUnavailable } = (await written(['no', '1e3', 'local'])).find(
    'PodDisruptionBudget',
    'on',
  ).spec
  expect([minAvailable, maxUnavailable]).toEqual([2, undefined])
  const printed = vi.mocked(process.stdout.write).mockClear()
  await written(['no', '1e3'])
  expect(printed.mock.calls.join()).toMatch(/misses a node that has no pod, because the folders of local/)
})

test('the budget of a node that knows no other lets only one pod go, because others may have joined', () => {
  const file = join(folderOf('no'), 'baton.toml')
  const loaded = loadConfig(file)
  if (!loaded.ok) throw loaded.error
  const { manifests } = clusterManifests([{ ...loaded.value, peers: [] }], { ...DEFAULTS, zones: new Map() } as never)
  expect(manifests.at(-1)!.spec).toMatchObject({ maxUnavailable: 1 })
})

test('two nodes of a cluster never share a host, and the command says when two sites share a zone', async () => {
  const printed = vi.mocked(process.stdout.write).mockClear()
  const { affinity } = (await written(['no', '1e3'], { zones: ['y=a', '010=a'] })).find('StatefulSet', 'no').spec
    .template.spec
  expect(affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution).toMatchObject([
    { labelSelector: { matchLabels: { 'baton/cluster': 'on' } }, topologyKey: 'kubernetes.io/hostname' },
  ])
  expect(printed.mock.calls.join()).toMatch(/no, 1e3 share topology.kubernetes.io\/zone=a.*they fail together/)
})

test('the network policy opens the API only to nodes and named clients, and Prometheus gets the rules of the package', async () => {
  const { out, find } = await written(['no'])
  const { podSelector, ingress } = find('NetworkPolicy', 'on').spec
  expect(podSelector).toEqual(find('PodDisruptionBudget', 'on').spec.selector)
  const clients = { matchLabels: { 'baton/api-client': 'true' } }
  expect(ingress).toEqual([
    { ports: [{ port: 7100 }] },
    {
      ports: [{ port: 7101 }],
      from: [
        { podSelector: { matchLabels: { 'app.kubernetes.io/name': 'baton' } } },
        { podSelector: clients },
        { namespaceSelector: clients },
      ],
    },
  ])
  const yamlIn = (file: string) => parseYaml(readFileSync(file, 'utf8'))
  expect(yamlIn(join(out, 'monitoring/rules.yaml')).spec).toEqual(yamlIn('node-runtime/monitoring/alerts.yml'))
})

test("a start brings the programs of the image to Cosmovisor, and keeps Cosmovisor's choice among them", () => {
  const [image, volume] = [join(root, 'image'), join(root, 'cosmovisor')]
  put(join(image, 'genesis/bin/gaiad'), 'first')
  copyPrograms(image, volume)
  symlinkSync(join(volume, 'genesis'), join(volume, 'current'))
  rmSync(image, { recursive: true })
  for (const text of ['faulty', 'second']) {
    put(join(image, 'upgrades/v2/bin/gaiad'), text)
    copyPrograms(image, volume)
  }
  expect(['current', 'upgrades/v2'].map((name) => readFileSync(join(volume, name, 'bin/gaiad'), 'utf8'))).toEqual([
    'first',
    'second',
  ])
})
