/** The real parts of Kubernetes: etcd, the API server, the scheduler, and the controllers for StatefulSets, disruptions, endpoints and volumes. */
import { spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { openSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import { run, until } from './run.ts'

// biome-ignore lint/suspicious/noExplicitAny: the API server has validated it
export type Resource = any

/** Services have 10.96.0.x, and pods 10.96.1.x. All are on one bridge, in the network namespace of this process. */
export const BRIDGE = { name: 'pods', address: '10.96.2.1' } as const
const PORT = 6443
const TOKEN = randomUUID()
/** The server makes its own certificate. */
const agent = new Agent({ rejectUnauthorized: false, keepAlive: true })

export async function startKubernetes(folder: string): Promise<void> {
  for (const line of [
    'link set lo up',
    `link add ${BRIDGE.name} address 02:00:00:00:00:01 type bridge`,
    `address add ${BRIDGE.address}/16 dev ${BRIDGE.name}`,
    `link set ${BRIDGE.name} up`,
  ]) {
    await run(['ip', ...line.split(' ')])
  }
  const file = (name: string, content: string) => {
    writeFileSync(join(folder, name), content)
    return join(folder, name)
  }
  const start = (program: string, ...args: string[]) => {
    const log = openSync(join(folder, `${program}.log`), 'w')
    spawn(program, args, { stdio: ['ignore', log, log] }).unref()
  }
  const key = file(
    'accounts.key',
    String(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format: 'pem' })),
  )
  process.env.KUBECACHEDIR = join(folder, 'kubectl-cache')
  process.env.KUBECONFIG = file(
    'kubeconfig',
    JSON.stringify({
      'current-context': 'test',
      clusters: [{ name: 'test', cluster: { server: `https://127.0.0.1:${PORT}`, 'insecure-skip-tls-verify': true } }],
      users: [{ name: 'test', user: { token: TOKEN } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    }),
  )
  start('etcd', `--data-dir=${join(folder, 'etcd')}`)
  start(
    'kube-apiserver',
    '--etcd-servers=http://127.0.0.1:2379',
    `--cert-dir=${join(folder, 'certificates')}`,
    `--secure-port=${PORT}`,
    `--advertise-address=${BRIDGE.address}`,
    `--token-auth-file=${file('tokens.csv', `${TOKEN},test,test,system:masters\n`)}`,
    '--service-account-issuer=https://test.invalid',
    `--service-account-key-file=${key}`,
    `--service-account-signing-key-file=${key}`,
    '--service-cluster-ip-range=10.96.0.0/24',
    '--disable-admission-plugins=ServiceAccount,TaintNodesByCondition',
  )
  await until('the API server answers', () => api('GET', '/api/v1/namespaces/default'))
  const common = [`--kubeconfig=${process.env.KUBECONFIG}`, '--leader-elect=false', '--secure-port=0']
  start(
    'kube-controller-manager',
    ...common,
    '--controllers=statefulset,disruption,endpointslice,persistentvolume-binder',
    '--pvclaimbinder-sync-period=1s',
  )
  start('kube-scheduler', ...common)
}

/** A PATCH is a JSON merge patch. @throws unless the status is 2xx */
export async function api(method: string, path: string, body?: object): Promise<Resource> {
  const response = await send(method, path, body)
  const answer = (await json(response)) as Resource
  if (response.statusCode! >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${answer.message}`)
  return answer
}

/** Gives each object of a list, and then every change. */
export async function watch(path: string, seen: (resource: Resource, isDeleted: boolean) => void): Promise<void> {
  const { items, metadata } = await api('GET', path)
  for (const item of items) seen(item, false)
  const response = await send('GET', `${path}?watch=true&resourceVersion=${metadata.resourceVersion}`)
  createInterface(response).on('line', (line) => {
    const { type, object } = JSON.parse(line)
    if (type === 'ERROR') throw new Error(`the watch of ${path} has failed: ${object.message}`)
    seen(object, type === 'DELETED')
  })
}

async function send(method: string, path: string, body?: object): Promise<IncomingMessage> {
  const content = body === undefined ? '' : JSON.stringify(body)
  const headers = {
    authorization: `Bearer ${TOKEN}`,
    'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    'content-length': Buffer.byteLength(content),
  }
  const sent = request({ host: '127.0.0.1', port: PORT, method, path, headers, agent }).end(content)
  return (await once(sent, 'response'))[0]
}
