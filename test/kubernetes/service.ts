/** Stands in for kube-proxy: gives each connection to one of the endpoints that the real controller calls ready. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { type Resource, watch } from './api-server.ts'

export interface ServiceProxy {
  readonly url: string
  /** Ready endpoints, now and at the worst moment since the call of `forget`. */
  readonly endpoints: { now: number; least: number }
  forget(): void
}

export async function proxyTo(namespace: string, service: string): Promise<ServiceProxy> {
  let targets: { host: string; port: number }[] = []
  const endpoints = { now: 0, least: 0 }
  await watch(`/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`, (slice, isDeleted) => {
    if (slice.metadata.labels['kubernetes.io/service-name'] !== service || isDeleted) return
    const ready = (slice.endpoints ?? []).filter(({ conditions }: Resource) => conditions.ready)
    targets = ready.map(({ addresses }: Resource) => ({ host: addresses[0], port: slice.ports[0].port }))
    Object.assign(endpoints, { now: targets.length, least: Math.min(endpoints.least, targets.length) })
  })
  let connections = 0
  const server = createServer((client) => {
    const target = targets[connections++ % targets.length]
    if (target === undefined) client.resetAndDestroy()
    else pipeline(client, connect(target), client, () => undefined)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return { url, endpoints, forget: () => Object.assign(endpoints, { least: endpoints.now }) }
}
