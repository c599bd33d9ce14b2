/** Nodes in the StatefulSets of `baton kubernetes write`. All goes through kubectl, so the operator needs no way into the network of the pods. */

import { execFile } from 'node:child_process'
import { BatonError } from '@baton/shared/base/errors'
import { parseJson } from '@baton/shared/base/json-text'
import * as z from 'zod'
import { API_PORT, CONTAINER, LABEL, PREPARE_CONTAINER, WRITTEN_BY } from '../kubernetes/labels.ts'
import { canStopSchema, type ToldCanStop } from './ask-can-stop.ts'
import type { Fleet, Seen } from './fleet.ts'
import { stopped } from './roll.ts'

export interface PodsOptions {
  readonly cluster: string
  readonly namespace: string
  readonly context: string | null
  /** Null: each node keeps the image of its StatefulSet. */
  readonly image: string | null
  readonly warn?: (text: string) => void
}

const KUBECTL_MS = 30_000
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024
/** A pod that is lost has nothing to wait for. */
const LOST_GRACE_SECONDS = 30

/** A pod stays ready with these alerts, but a restart that causes one must not go on to the next node. */
const WITHOUT_QUORUM = ['no-quorum', 'cut-off', 'side-lost']

const name = z.string().regex(/^[a-z0-9][a-z0-9.-]*$/)
const metadata = z.object({
  name,
  uid: z.string(),
  labels: z.record(z.string(), z.string()),
  annotations: z.record(z.string(), z.string()).default({}),
  generation: z.number().optional(),
  deletionTimestamp: z.string().optional(),
})
const containerStatus = z.object({
  name: z.string(),
  restartCount: z.number(),
  state: z.object({
    running: z.object({ startedAt: z.string() }).optional(),
    waiting: z.object({ reason: z.string().optional() }).optional(),
  }),
})
const podSchema = z.object({
  kind: z.literal('Pod'),
  metadata,
  spec: z.object({
    containers: z.array(
      z.object({
        name: z.string(),
        image: z.string(),
        ports: z.array(z.object({ name: z.string().optional(), containerPort: z.int() })).default([]),
        readinessProbe: z.object({ httpGet: z.object({ scheme: z.string() }).optional() }).optional(),
      }),
    ),
  }),
  status: z.object({
    phase: z.string().default('Pending'),
    conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
    containerStatuses: z.array(containerStatus).default([]),
  }),
})
const setSchema = z.object({
  kind: z.literal('StatefulSet'),
  metadata,
  spec: z.object({
    template: z.object({
      spec: z.object({
        initContainers: z.array(z.object({ name: z.string() })).default([]),
        containers: z.array(z.object({ name: z.string(), image: z.string().optional() })),
      }),
    }),
  }),
  status: z.object({ observedGeneration: z.number().optional(), updateRevision: z.string().optional() }).default({}),
})
const listSchema = z.object({ items: z.array(z.discriminatedUnion('kind', [podSchema, setSchema])) })
type Pod = z.output<typeof podSchema>
type Outcome = { readonly ok: true; readonly text: string } | { readonly ok: false; readonly why: string }

interface Place {
  readonly set: string
  /** Those with the image of Baton. An operator may have added others. */
  readonly containers: readonly string[]
  readonly pod: Pod | undefined
  /** That of the StatefulSet, if the pod was made from its present template. Admission may have changed the text in the pod. */
  readonly image: string | undefined
}

export class Pods implements Fleet {
  readonly #options: PodsOptions
  #places: ReadonlyMap<string, Place> = new Map()
  #told = new Map<string, ToldCanStop>()

  constructor(options: PodsOptions) {
    this.#options = options
  }

  async look(): Promise<ReadonlyMap<string, Seen>> {
    const listed = await this.#kubectl([
      'get',
      'statefulsets,pods',
      `--selector=${LABEL.cluster}=${this.#options.cluster}`,
      '--output=json',
    ])
    this.#told = new Map()
    if (!listed.ok) {
      if (this.#places.size === 0) throw stopped(listed.why)
      return new Map([...this.#places.keys()].map((node) => [node, { kind: 'silent', problem: listed.why }]))
    }
    this.#places = this.#placesIn(listed.text)
    return new Map(
      await Promise.all([...this.#places].map(async ([node, place]) => [node, await this.#see(node, place)] as const)),
    )
  }

  /** The node takes the turn itself, when its pod is evicted. */
  async obstacle(node: string): Promise<string | null> {
    const told = this.#told.get(node)
    return told === undefined ? `${node} does not answer` : told.why
  }

  async whyNotLost(node: string): Promise<string | null> {
    const { pod } = this.#places.get(node)!
    if (pod === undefined) return null
    if (isReady(pod)) return `the pod ${pod.metadata.name} is ready`
    if (this.#told.get(node)?.linked === true) return `${node} is linked with its master`
    const runs = pod.status.containerStatuses.some(({ name, state }) => name === CONTAINER && state.running)
    return runs && this.#told.size === 0 ? 'no node answers through kubectl' : null
  }

  async restart(node: string, isLost: boolean): Promise<string | null> {
    const { namespace, image } = this.#options
    const { set, containers, pod } = this.#places.get(node)!
    if (image !== null)
      await this.#must(['set', 'image', `statefulset/${set}`, ...containers.map((one) => `${one}=${image}`)])
    if (pod === undefined) return null
    const { name, uid } = pod.metadata
    if (isLost) {
      await this.#must(['delete', `pod/${name}`, '--wait=false', `--grace-period=${LOST_GRACE_SECONDS}`])
      return null
    }
    const eviction = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name },
      deleteOptions: { preconditions: { uid } },
    }
    const path = `/api/v1/namespaces/${namespace}/pods/${name}/eviction`
    const evicted = await this.#kubectl(['create', `--raw=${path}`, '--filename=-'], JSON.stringify(eviction))
    if (evicted.ok) return null
    if (evicted.why.includes('TooManyRequests')) return evicted.why
    throw stopped(evicted.why)
  }

  #placesIn(text: string) {
    const { cluster, namespace } = this.#options
    const list = parseJson(listSchema, text, 'ROLL_STOPPED', 'the answer of kubectl')
    if (!list.ok) throw stopped(list.why)
    const { items } = list.value
    const sets = items.filter((item) => item.kind === 'StatefulSet')
    if (sets.length === 0) {
      throw new BatonError('UNKNOWN_CLUSTER', `the namespace ${namespace} has no StatefulSet of ${cluster}`, {
        why: `none has the label ${LABEL.cluster}=${cluster}`,
        remedy: 'check the name of the cluster, --namespace and --context',
      })
    }
    if (this.#places.size === 0 && sets.some(({ metadata }) => !(WRITTEN_BY in metadata.annotations))) {
      this.#options.warn?.(
        `the manifests of ${cluster} are from Baton 0.4.0: a drain may take a second node, and waits while other members are down. Write them again with baton kubernetes write, apply them without pruning the Secrets, and roll`,
      )
    }
    return new Map(
      sets.map(({ metadata: { name: set, labels, generation }, spec, status }) => {
        const pod = items.find((item): item is Pod => item.kind === 'Pod' && item.metadata.name === `${set}-0`)
        const prepares = spec.template.spec.initContainers.some((one) => one.name === PREPARE_CONTAINER)
        const containers = prepares ? [CONTAINER, PREPARE_CONTAINER] : [CONTAINER]
        const isCurrent =
          status.observedGeneration === generation &&
          pod?.metadata.labels['controller-revision-hash'] === (status.updateRevision ?? null)
        const image = isCurrent ? spec.template.spec.containers.find((one) => one.name === CONTAINER)?.image : undefined
        return [labels[LABEL.node] ?? set, { set, containers, pod, image }] as const
      }),
    )
  }

  async #see(node: string, { pod, image }: Place): Promise<Seen> {
    if (pod === undefined) return { kind: 'silent', problem: 'it has no pod' }
    const { name, uid, deletionTimestamp } = pod.metadata
    const container = pod.spec.containers.find((one) => one.name === CONTAINER)
    const { restartCount = 0, state } = pod.status.containerStatuses.find((one) => one.name === CONTAINER) ?? {}
    const process = `${uid}/${restartCount}`
    const silent = (problem: string) => ({ kind: 'silent', process, problem }) as const
    const port = container?.ports.find((one) => one.name === API_PORT)?.containerPort
    if (container === undefined || port === undefined) return silent(`the pod ${name} has no port named ${API_PORT}`)
    if (deletionTimestamp !== undefined) return silent(`the pod ${name} is ending`)
    if (state?.running === undefined)
      return silent(`the pod ${name} does not run (${state?.waiting?.reason ?? pod.status.phase})`)
    const scheme = container.readinessProbe?.httpGet?.scheme === 'HTTPS' ? 'https' : 'http'
    // kubectl drops the body of any other status than 200.
    const path = `/api/v1/namespaces/${this.#options.namespace}/pods/${scheme}:${name}:${port}/proxy/can-stop?refusal=200`
    const answer = await this.#kubectl(['get', `--raw=${path}`])
    if (!answer.ok) return silent(answer.why)
    const told = parseJson(canStopSchema, answer.text, 'ROLL_STOPPED', `the answer of the pod ${name}`)
    if (!told.ok) return silent(told.why)
    this.#told.set(node, told.value)
    const alert = told.value.alerts.find((code) => WITHOUT_QUORUM.includes(code))
    const problem = !isReady(pod) ? `the pod ${name} is not ready` : alert === undefined ? null : `it reports ${alert}`
    // Admission may also add the digest to the image of the StatefulSet.
    const [has, wanted] = [image ?? container.image, this.#options.image]
    const startedAt = Date.parse(state.running.startedAt)
    return {
      kind: 'running',
      role: told.value.role,
      process,
      startedAt,
      version: wanted !== null && has.startsWith(`${wanted}@`) ? wanted : has,
      problem,
      alerts: told.value.alerts.concat(told.value.pendingAlerts),
    }
  }

  async #must(args: readonly string[]): Promise<void> {
    const outcome = await this.#kubectl(args)
    if (!outcome.ok) throw stopped(outcome.why)
  }

  /** No shell reads the arguments. */
  #kubectl(args: readonly string[], input = ''): Promise<Outcome> {
    const { namespace, context } = this.#options
    const where = [`--namespace=${namespace}`, ...(context === null ? [] : [`--context=${context}`])]
    const limits = { timeout: KUBECTL_MS, maxBuffer: OUTPUT_BYTES_MAX }
    return new Promise((resolve) => {
      const child = execFile('kubectl', [...where, ...args], limits, (error, text, said) => {
        if (error === null) return resolve({ ok: true, text })
        if (error.code === 'ENOENT') return resolve({ ok: false, why: 'there is no kubectl in PATH' })
        const why = said.trim().split('\n').at(-1) || (error.killed ? 'no answer in time' : error.message)
        resolve({ ok: false, why: `kubectl ${args[0]}: ${why}` })
      })
      child.stdin?.on('error', () => undefined).end(input)
    })
  }
}

function isReady({ status }: Pod): boolean {
  return status.conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
}
