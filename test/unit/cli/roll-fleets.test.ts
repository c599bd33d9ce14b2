/** What a rolling restart does on hosts and in Kubernetes, when the nodes give certain answers. */
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { comesWithSetup } from '@baton/shared/insight/well'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { Hosts } from '../../../node-runtime/src/operator/roll/hosts.ts'
import { Pods } from '../../../node-runtime/src/operator/roll/pods.ts'
import { testNode } from '../../support/test-node.ts'
import { QUIET_STATUS } from '../api/memory-service.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-fleets-'))
afterAll(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true })
})

/** The master n1 has a link with n3 only, and no node can stop. */
async function member(node: string, pendingAlerts: readonly string[] = []) {
  const role = node === 'n1' ? 'master' : 'ordinary'
  const server = createServer(({ url }, response) => {
    const nodes = ['n2', 'n3'].map((node) => ({
      cluster: 'c1',
      node,
      apiAddress: '127.0.0.1:1',
      linked: node === 'n3',
    }))
    const status = {
      ...QUIET_STATUS,
      node,
      cluster: 'c1',
      role,
      height: 1,
      syncSet: ['n1'],
      uptimeMs: performance.now(),
    }
    const canStop = { node, role, linked: true, canStop: false, why: 'no majority', alerts: [], pendingAlerts }
    const answer = url!.includes('stop')
      ? canStop
      : { ...status, pendingAlerts, reasons: [], warnings: [], masters: [], nodes }
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(answer))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return { node, peerAddress: '127.0.0.1:1', apiAddress: `127.0.0.1:${(server.address() as AddressInfo).port}` }
}

async function hosts(command: string, pendingAlerts: readonly string[] = []): Promise<Hosts> {
  const members = await Promise.all(['n1', 'n2', 'n3'].map((node) => member(node, pendingAlerts)))
  const fleet = await Hosts.open({ cluster: 'c1', members, retired: [], urls: [], command, commandMs: 20_000 } as never)
  await fleet.look()
  return fleet
}

interface Given {
  readonly inSet?: string
  readonly inPod?: string
  /** Of the pod. That of the StatefulSet is `r1`. */
  readonly revision?: string
  readonly observedGeneration?: number
  readonly annotations?: object
  /** With them, the pod is ready. */
  readonly alerts?: readonly string[]
  readonly pendingAlerts?: readonly string[]
  readonly warn?: (text: string) => void
}

/** Its kubectl has the one pod `n1-0`, which runs and is not ready, and notes its arguments. */
async function pods(initContainers: readonly string[], linked: boolean, given: Given = {}): Promise<Pods> {
  const {
    inSet = 'old',
    inPod = 'old',
    revision = 'r1',
    observedGeneration = 2,
    annotations,
    alerts,
    pendingAlerts = [],
    warn = () => {},
  } = given
  const metadata = (name: string) => ({
    name,
    uid: name,
    labels: { 'controller-revision-hash': revision },
    generation: 2,
    annotations,
  })
  const template = {
    spec: { initContainers: initContainers.map((name) => ({ name })), containers: [{ name: 'baton', image: inSet }] },
  }
  const spec = { containers: [{ name: 'baton', image: inPod, ports: [{ name: 'api', containerPort: 1 }] }] }
  const conditions = alerts && [{ type: 'Ready', status: 'True' }]
  const status = {
    conditions,
    containerStatuses: [{ name: 'baton', restartCount: 0, state: { running: { startedAt: '2026' } } }],
  }
  const items = [
    {
      kind: 'StatefulSet',
      metadata: metadata('n1'),
      spec: { template },
      status: { observedGeneration, updateRevision: 'r1' },
    },
    { kind: 'Pod', metadata: metadata('n1-0'), spec, status },
  ]
  const answer = {
    node: 'n1',
    role: 'ordinary',
    linked,
    canStop: false,
    why: 'no',
    alerts: alerts ?? [],
    pendingAlerts,
  }
  const script = `#!/bin/sh
case "$*" in
  *statefulsets,pods*) echo '${JSON.stringify({ items })}' ;;
  *can-stop*) echo '${JSON.stringify(answer)}' ;;
  *image*) echo "$*" > "$0.set" ;;
esac`
  writeFileSync(join(folder, 'kubectl'), script, { mode: 0o755 })
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`)
  const fleet = new Pods({ cluster: 'c1', namespace: 'bank', context: null, image: 'new', warn })
  await fleet.look()
  return fleet
}

test('[EL13] a node that is linked with its master is not lost, also outside the sync set or in a pod that is not ready', async () => {
  const fleet = await hosts('true')
  expect([await fleet.whyNotLost('n2'), await fleet.whyNotLost('n3')]).toEqual([null, 'n3 is linked with its master'])
  expect(await (await pods([], true)).whyNotLost('n1')).toBe('n1 is linked with its master')
  expect(await (await pods([], false)).whyNotLost('n1')).toBeNull()
})

test('[EL13] a command is ended when its node can no longer stop', async () => {
  const restarted = join(folder, 'restarted')
  const fleet = await hosts(`for step in $(seq 15); do sleep 1; done; touch "${restarted}"`)
  await expect(fleet.restart('n3', false)).rejects.toThrow(/n3 can no longer stop.*no majority/)
  expect(existsSync(restarted)).toBe(false)
}, 20_000)

test.each([
  [['mesh'], 'baton=new'],
  [['mesh', 'prepare'], 'baton=new prepare=new'],
])('only the containers of Baton get the new image, with the init containers %j', async (initContainers, images) => {
  await (await pods(initContainers, false)).restart('n1', true)
  expect(readFileSync(join(folder, 'kubectl.set'), 'utf8')).toBe(
    `--namespace=bank set image statefulset/n1 ${images}\n`,
  )
})

test.each<[Given, string]>([
  [{ inSet: 'new', inPod: 'mirror/new@sha256:1' }, 'new'],
  [{ inSet: 'new@sha256:1', inPod: 'new@sha256:1' }, 'new'],
  [{ inSet: 'new', inPod: 'old@sha256:0', revision: 'r0' }, 'old@sha256:0'],
  [{ inSet: 'new', inPod: 'old', observedGeneration: 1 }, 'old'],
  [{ inSet: 'newer', inPod: 'newer' }, 'newer'],
])('a pod has the image of its revision, however admission has written it: %j runs %s', async (given, version) => {
  expect((await (await pods([], true, given)).look()).get('n1')).toMatchObject({ version })
})

test('a roll does not go on past a ready pod that reaches too few members', async () => {
  const seen = async (alerts: readonly string[]) => (await (await pods([], true, { alerts })).look()).get('n1')!.problem
  expect([await seen([]), await seen(['no-quorum'])]).toEqual([null, 'it reports no-quorum'])
})

test('a roll says once that manifests of 0.4.0 should be written again', async () => {
  const warn = vi.fn()
  await pods([], true, { warn, annotations: { 'baton/written-by': '0.5.0' } })
  await (await pods([], true, { warn })).look()
  expect(warn.mock.calls).toEqual([[expect.stringContaining('Write them again')]])
})

test('[DG5] a roll sees an archive that has not worked yet, before the node raises its alert', async () => {
  const { work, readStatus } = testNode({ clock: { now: () => 0 } })
  work.note('archive', 'its folder has not answered yet')
  expect(work.stuck()).toEqual([])
  const pendingAlerts = readStatus('pendingAlerts')!
  for (const fleet of [await hosts('true', pendingAlerts), await pods([], true, { alerts: [], pendingAlerts })])
    expect((await fleet.look()).get('n1')).toMatchObject({ alerts: ['archive-stuck'] })
  expect(comesWithSetup('archive-stuck')).toBe(true)
  work.note('archive', null)
  expect(readStatus('pendingAlerts')).toEqual([])
})
