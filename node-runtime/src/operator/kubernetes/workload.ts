/** One process of Baton in Kubernetes: its files, and a StatefulSet with one pod. Nodes and the control plane share this. */

import { crc32 } from 'node:zlib'
import { BatonError } from '@baton/shared/base/errors'
import { VERSION } from '../../platform/program/version.ts'
import { CONTAINER, PREPARE_CONTAINER, WRITTEN_BY } from './labels.ts'

/** Read-only: the ConfigMap and the Secret. */
export const CONFIG_FOLDER = '/etc/baton'
/** The persistent volume. */
export const VOLUME_FOLDER = '/var/lib/baton'
/** As in the image. */
const USER = 10_001
/** Kubernetes refuses a ConfigMap or Secret above 1 MiB. */
export const FILES_BYTES_MAX = 1_000_000
/** A pod's label `controller-revision-hash` adds eleven characters to the name, and may have 63. */
const NAME_CHARACTERS_MAX = 52
const AUTHORITY_CA = 'authority-ca.pem'
const NIGHT_MINUTES = 240
const JOB_CPU = '100m'
/** A job that hangs must not keep the next one from starting. */
const JOB_SECONDS = 20 * 3_600

/** An object of the Kubernetes API. */
export interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string; readonly [field: string]: unknown }
  readonly [field: string]: unknown
}

export type Labels = Readonly<Record<string, string>>

export interface Placement {
  readonly namespace: string
  /** The label of Kubernetes' nodes that says where they are. */
  readonly siteLabel: string
  /** Its value for a site. Default: the name of the site. */
  readonly zones: ReadonlyMap<string, string>
  readonly storageClass: string | null
  /** OpenShift assigns user and group from the range of the namespace, and refuses a pod that names others. */
  readonly isUserAssigned?: boolean
  /** PEM, for a control plane with a private certificate authority. */
  readonly authorityCa: string | null
}

export interface Workload {
  readonly name: string
  readonly labels: Labels
  /** Null: anywhere. */
  readonly site: string | null
  readonly image: string
  readonly args: readonly string[]
  readonly ports: Readonly<Record<string, number>>
  /** By path below `CONFIG_FOLDER`. */
  readonly publicFiles: Readonly<Record<string, string | Buffer>>
  readonly secretFiles: Readonly<Record<string, Buffer>>
  /** Volumes that the operator provides: each is the claim `NAME-PURPOSE`, at `claimFolder`. */
  readonly claims?: readonly string[]
  readonly storage: string
  readonly memory: string
  readonly cpu: string
  /** Probes. */
  readonly checks: object
  readonly stopSeconds: number
  /** Arguments of a run of `baton` before each start. */
  readonly prepare?: readonly string[] | undefined
  /** Pods with these labels must be on other hosts, and are better in other zones. */
  readonly apartFrom: Labels
  /** `OnDelete`: a changed manifest restarts nothing by itself. */
  readonly update: 'OnDelete' | 'RollingUpdate'
}

/** @throws BatonError BAD_REQUEST for files that are too large */
export function workloadManifests(workload: Workload, placement: Placement): readonly Manifest[] {
  const { name, labels, secretFiles, storage, update } = workload
  const { namespace, storageClass, authorityCa } = placement
  const publicFiles = { ...workload.publicFiles, ...(authorityCa !== null && { [AUTHORITY_CA]: authorityCa }) }
  for (const files of [publicFiles, secretFiles]) checkSize(name, files)
  const metadata = { name, namespace, labels }
  const binaryData = inBase64(publicFiles)
  const texts = Object.entries(publicFiles).filter(([, content]) => typeof content === 'string')
  const data = Object.fromEntries(texts.map(([path, text]) => [keyOf(path), text]))
  const claim = {
    accessModes: ['ReadWriteOnce'],
    ...(storageClass !== null && { storageClassName: storageClass }),
    resources: { requests: { storage } },
  }
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data, ...(Object.keys(binaryData).length > 0 && { binaryData }) },
    { apiVersion: 'v1', kind: 'Secret', metadata, data: inBase64(secretFiles) },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { ...metadata, annotations: { [WRITTEN_BY]: VERSION } },
      spec: {
        // A second pod would be a second process with the same key.
        replicas: 1,
        serviceName: name,
        // Otherwise a pod that is not ready would never be replaced.
        podManagementPolicy: 'Parallel',
        updateStrategy: { type: update },
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: podSpec({ ...workload, publicFiles }, placement) },
        volumeClaimTemplates: [{ metadata: { name: 'data', labels }, spec: claim }],
      },
    },
  ]
}

/** Runs `baton` with the files and the volume of a workload, and with the claim `NAME-PURPOSE`, at a time of each night that its name gives. */
export function nightlyJob(
  workload: Workload,
  placement: Placement,
  purpose: string,
  args: readonly string[],
): Manifest {
  const { name, labels } = workload
  const job = {
    ...workload,
    args,
    ports: {},
    checks: {},
    cpu: JOB_CPU,
    prepare: undefined,
    claims: [...(workload.claims ?? []), purpose],
  }
  const { volumes, ...pod } = podSpec(job, { ...placement, authorityCa: null })
  const minutes = crc32(name) % NIGHT_MINUTES
  const spec = {
    ...pod,
    restartPolicy: 'Never',
    // The volume is mounted on one host, and SQLite's locks work only there.
    affinity: {
      podAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' },
        ],
      },
    },
    volumes: [...volumes, { name: 'data', persistentVolumeClaim: { claimName: `data-${name}-0` } }],
  }
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name, namespace: placement.namespace, labels },
    spec: {
      schedule: `${minutes % 60} ${Math.floor(minutes / 60)} * * *`,
      concurrencyPolicy: 'Forbid',
      // The pod has no labels of the workload, so no Service and no budget counts it.
      jobTemplate: { spec: { backoffLimit: 2, activeDeadlineSeconds: JOB_SECONDS, template: { spec } } },
    },
  }
}

function podSpec(workload: Workload, { siteLabel, zones, authorityCa, isUserAssigned }: Placement) {
  const { name, site, image, args, ports, publicFiles, secretFiles, memory, cpu, checks, prepare, apartFrom } = workload
  const { claims = [] } = workload
  const itemsOf = (files: object) => Object.keys(files).map((path) => ({ key: keyOf(path), path }))
  const container = {
    image,
    // No limit of the processor: a throttled node misses heartbeats.
    resources: { requests: { cpu, memory }, limits: { memory } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'config', mountPath: CONFIG_FOLDER, readOnly: true },
      { name: 'data', mountPath: VOLUME_FOLDER },
      { name: 'tmp', mountPath: '/tmp' },
      ...claims.map((purpose) => ({ name: purpose, mountPath: claimFolder(purpose) })),
    ],
  }
  const apart = (topologyKey: string) => ({ labelSelector: { matchLabels: apartFrom }, topologyKey })
  return {
    ...(site !== null && { nodeSelector: { [siteLabel]: zones.get(site) ?? site } }),
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [apart('kubernetes.io/hostname')],
        // With another label for sites, a site may have several zones.
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 100, podAffinityTerm: apart('topology.kubernetes.io/zone') },
        ],
      },
    },
    automountServiceAccountToken: false,
    // A Service named `baton` would set variables that begin with BATON_.
    enableServiceLinks: false,
    terminationGracePeriodSeconds: workload.stopSeconds,
    securityContext: {
      runAsNonRoot: true,
      ...(isUserAssigned !== true && { runAsUser: USER, runAsGroup: USER, fsGroup: USER }),
      // With a random label, the pod of a backup would take the volume from its node. OpenShift labels by namespace.
      ...(isUserAssigned !== true && { seLinuxOptions: { level: 's0:c212,c814' } }),
      // Otherwise each start would open every file of the volume to the group, also keys.
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    ...(prepare && { initContainers: [{ name: PREPARE_CONTAINER, args: prepare, ...container }] }),
    containers: [
      {
        name: CONTAINER,
        args,
        ...container,
        ...(authorityCa !== null && {
          env: [{ name: 'NODE_EXTRA_CA_CERTS', value: `${CONFIG_FOLDER}/${AUTHORITY_CA}` }],
        }),
        ports: Object.entries(ports).map(([name, containerPort]) => ({ name, containerPort })),
        ...checks,
      },
    ],
    volumes: [
      {
        name: 'config',
        projected: {
          defaultMode: 0o440,
          sources: [
            { configMap: { name, items: itemsOf(publicFiles) } },
            { secret: { name, items: itemsOf(secretFiles) } },
          ],
        },
      },
      { name: 'tmp', emptyDir: {} },
      ...claims.map((purpose) => ({ name: purpose, persistentVolumeClaim: { claimName: `${name}-${purpose}` } })),
    ],
  }
}

export function claimFolder(purpose: string): string {
  return `/mnt/${purpose}`
}

/** @param ports by the name of the pod's port */
export function service(
  metadata: Manifest['metadata'],
  selector: Labels,
  ports: Readonly<Record<string, number>>,
  more: object = {},
): Manifest {
  const listed = Object.entries(ports).map(([name, port]) => ({ name, port, targetPort: name }))
  return { apiVersion: 'v1', kind: 'Service', metadata, spec: { ...more, selector, ports: listed } }
}

/** The name of a Service must begin with a letter. @throws BatonError BAD_REQUEST */
export function objectName(name: string): string {
  const whole = /^[a-z]/.test(name) ? name : `baton-${name}`
  if (whole.length <= NAME_CHARACTERS_MAX) return whole
  throw new BatonError('BAD_REQUEST', `the name ${whole} is too long for Kubernetes`, {
    remedy: `choose names of at most ${NAME_CHARACTERS_MAX} characters`,
  })
}

/** The names under which pods reach a Service. */
export function namesOf(service: string, namespace: string): readonly string[] {
  return ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`].map((end) => service + end)
}

/** Also with another domain than `cluster.local`. */
export function isNameOf(host: string, service: string, namespace: string): boolean {
  return namesOf(service, namespace).includes(host) || host.startsWith(`${service}.${namespace}.svc.`)
}

export function bytesOf(files: Readonly<Record<string, string | Buffer>>): number {
  return Object.values(files).reduce((sum, content) => sum + Buffer.byteLength(content), 0)
}

function checkSize(name: string, files: Readonly<Record<string, string | Buffer>>): void {
  if (bytesOf(files) <= FILES_BYTES_MAX) return
  const [largest] = Object.entries(files).sort(([, a], [, b]) => b.length - a.length)[0]!
  throw new BatonError(
    'BAD_REQUEST',
    `the files of ${name} have ${bytesOf(files)} bytes, and Kubernetes keeps at most 1 MiB in one object`,
    {
      remedy: `make ${largest} smaller, which is the largest of them`,
    },
  )
}

/** Of the files that are given as bytes. */
function inBase64(files: Readonly<Record<string, string | Buffer>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(files).flatMap(([path, content]) =>
      typeof content === 'string' ? [] : [[keyOf(path), content.toString('base64')]],
    ),
  )
}

function keyOf(path: string): string {
  return path.replaceAll('/', '_')
}
