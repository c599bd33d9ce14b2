/**
 * Stands in for the kubelets, the container runtime, a provisioner of volumes, DNS, and the addresses of Services with one pod. It runs the real image
 * as a pod asks: as process 1, under its user, with a read-only root, its volumes and a network namespace. It limits no resources.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { getUnverified } from '../support/connections/get-unverified.ts'
import { api, BRIDGE, type Resource, watch } from './api-server.ts'
import { run } from './run.ts'

export interface Image {
  /** The unpacked layers. */
  readonly root: string
  readonly config: { readonly Entrypoint: string[]; readonly Env: string[] }
}

/** Arguments: the root, then triples of source, target and mode, then `--` and the command. */
const MOUNT = `root=$1; shift
mount --bind "$root" "$root" && mount -o remount,ro,bind "$root" && mount -t proc proc "$root/proc" && mount --rbind /dev "$root/dev" || exit
while [ "$1" != -- ]; do mount --bind -o "$3" "$1" "$root$2" || exit; shift 3; done
shift; exec "$@"`

/** What OpenShift gives a pod that names no user: one from the range of its namespace, which the image does not know. */
const ASSIGNED = { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1_000_680_000 }

export class Kubelet {
  readonly images = new Map<string, Image>()
  readonly #folder: string
  readonly #pods = new Map<string, PodRun>()
  readonly #macs = new Map<string, number>()
  #addresses = 0

  constructor(folder: string) {
    this.#folder = folder
  }

  /** @param hosts the zone of each */
  async start(hosts: Readonly<Record<string, string>>): Promise<void> {
    const room = { cpu: '64', memory: '256Gi', pods: '100' }
    for (const [name, zone] of Object.entries(hosts)) {
      const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': zone }
      const status = { capacity: room, allocatable: room, conditions: [{ type: 'Ready', status: 'True' }] }
      await api('POST', '/api/v1/nodes', { metadata: { name, labels }, status })
    }
    const claims = new Set<string>()
    await watch('/api/v1/persistentvolumeclaims', ({ metadata: { name, namespace, uid }, spec }) => {
      if (claims.has(uid)) return
      claims.add(uid)
      const path = join(this.#folder, 'volumes', namespace, name)
      const volume = {
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        hostPath: { path },
        claimRef: { name, namespace, uid },
      }
      void api('POST', '/api/v1/persistentvolumes', { metadata: { name: uid }, spec: volume })
    })
    await watch('/api/v1/pods', (pod, isDeleted) => {
      const { uid, deletionTimestamp } = pod.metadata
      const name = `${pod.metadata.namespace}/${pod.metadata.name}`
      if (!this.#pods.has(uid) && pod.spec.nodeName !== undefined && !isDeleted) {
        // Neighbours remember the hardware address behind the address of a Service.
        if (!this.#macs.has(name)) this.#macs.set(name, 10 + this.#macs.size)
        this.#pods.set(uid, new PodRun(pod, this.#folder, this.images, ++this.#addresses, this.#macs.get(name)!))
      }
      if (deletionTimestamp !== undefined) this.#pods.get(uid)?.end(pod.metadata.deletionGracePeriodSeconds)
    })
  }

  /** As `kubectl exec -i`. */
  exec(pod: Resource, command: readonly string[], input: string): Promise<string> {
    return this.#pods.get(pod.metadata.uid)!.exec(command, input)
  }
}

class PodRun {
  readonly #pod: Resource
  readonly #path: string
  readonly #folder: string
  readonly #images: ReadonlyMap<string, Image>
  readonly #network: string
  readonly #address: string
  readonly #ending = Promise.withResolvers<number>()
  readonly #log: number
  /** Where each volume is. */
  readonly #volumes = new Map<string, string>()
  #isEnding = false
  #child: ChildProcess | null = null

  constructor(pod: Resource, folder: string, images: ReadonlyMap<string, Image>, number: number, mac: number) {
    const { namespace, name, uid } = pod.metadata
    this.#pod = { ...pod, spec: { ...pod.spec, securityContext: { ...ASSIGNED, ...pod.spec.securityContext } } }
    this.#path = `/api/v1/namespaces/${namespace}/pods/${name}`
    this.#folder = join(folder, 'pods', uid)
    this.#images = images
    this.#network = `pod${number}`
    this.#address = `10.96.1.${number}`
    mkdirSync(this.#folder, { recursive: true })
    this.#log = openSync(join(folder, `${name}.log`), 'a')
    void this.#live(join(folder, 'volumes', namespace), mac)
  }

  end(graceSeconds: number): void {
    this.#isEnding = true
    this.#ending.resolve(graceSeconds)
  }

  exec(command: readonly string[], input: string): Promise<string> {
    const enter = [
      'nsenter',
      `--target=${this.#pid()}`,
      '--mount',
      '--net',
      '--pid',
      ...this.#inRoot(this.#pod.spec.containers[0], command),
    ]
    // As runc does, give the process a pipe that belongs to its user.
    return run(
      ['sh', '-c', `cat | { chown ${this.#pod.spec.securityContext.runAsUser} /dev/stdin && "$@"; }`, 'sh', ...enter],
      { input },
    )
  }

  async #live(volumes: string, mac: number): Promise<void> {
    const { initContainers = [], containers } = this.#pod.spec
    const [container] = containers
    await this.#connect(mac)
    await this.#mountVolumes(volumes)
    for (const init of initContainers) {
      const [code] = await once(this.#spawn(init), 'exit')
      if (code !== 0) throw new Error(`the container ${init.name} of ${this.#path} has ended with ${code}`)
    }
    for (let restartCount = 0; !this.#isEnding; restartCount++) {
      if (this.#images.has(container.image)) await this.#runOnce(container, restartCount)
      else await this.#report({ ready: false, restartCount: 0, state: { waiting: { reason: 'ErrImagePull' } } })
      if (!this.#isEnding) await sleep(1_000)
    }
    await run(['ip', 'link', 'delete', this.#network])
    await api('DELETE', this.#path, { gracePeriodSeconds: 0, preconditions: { uid: this.#pod.metadata.uid } })
  }

  async #runOnce(container: Resource, restartCount: number): Promise<void> {
    const child = this.#spawn(container)
    const exit = once(child, 'exit')
    const runs = () => child.exitCode === null && child.signalCode === null
    const status = { restartCount, state: { running: { startedAt: new Date().toISOString() } } }
    const report = (ready: boolean) => (runs() ? this.#report({ ...status, ready }) : undefined)
    /** Calls `result` after each success, and after too many failures in a row, until it returns true. */
    const probe = async (settings: Resource, result: (isGood: boolean) => unknown) => {
      for (let failures = 0; runs(); await sleep(settings.periodSeconds * 1_000)) {
        failures = (await this.#get(container, settings.httpGet, settings.timeoutSeconds)) ? 0 : failures + 1
        if ((failures === 0 || failures >= settings.failureThreshold) && (await result(failures === 0)) === true) return
      }
    }
    const kill = () => {
      // `--kill-child` does not reach a process that has changed its user.
      if (runs() && !child.killed && this.#pid() > 0) process.kill(this.#pid(), 'SIGKILL')
      return child.kill('SIGKILL')
    }
    await report(false)
    void probe(container.startupProbe, (isGood) => isGood || kill()).then(() => {
      void probe(container.livenessProbe, (isGood) => !isGood && kill())
      return container.readinessProbe === undefined ? report(true) : probe(container.readinessProbe, report)
    })
    const graceSeconds = await Promise.race([exit.then(() => null), this.#ending.promise])
    if (graceSeconds !== null) {
      const deadline = setTimeout(kill, graceSeconds * 1_000)
      if (runs() && !child.killed) process.kill(this.#pid(), 'SIGTERM')
      await exit
      clearTimeout(deadline)
    }
    await this.#report({ ready: false, restartCount, state: { terminated: { exitCode: child.exitCode ?? 137 } } })
  }

  async #connect(mac: number): Promise<void> {
    const name = this.#network
    const { items } = await api('GET', '/api/v1/services')
    const isOwn = ({ spec, metadata }: Resource) =>
      spec.publishNotReadyAddresses &&
      metadata.namespace === this.#pod.metadata.namespace &&
      Object.entries(spec.selector).every(([label, value]) => this.#pod.metadata.labels[label] === value)
    const addresses = [this.#address, ...items.filter(isOwn).map(({ spec }: Resource) => spec.clusterIP)]
    const outside = [
      `netns add ${name}`,
      `link add ${name} master ${BRIDGE.name} up type veth peer eth0 address 02:00:00:00:01:${mac} netns ${name}`,
    ]
    const inside = [
      'link set lo up',
      'link set eth0 up',
      ...addresses.map((address) => `address add ${address}/16 dev eth0`),
    ]
    await run(['ip', '-batch', '-'], { input: `${outside.join('\n')}\n` })
    await run(['ip', '-netns', name, '-batch', '-'], { input: `${inside.join('\n')}\n` })
    const names = items.map(
      ({ spec, metadata }: Resource) => `${spec.clusterIP} ${metadata.name}.${metadata.namespace}.svc\n`,
    )
    writeFileSync(join(this.#folder, 'hosts'), `127.0.0.1 localhost\n${names.join('')}`, { mode: 0o644 })
  }

  async #mountVolumes(persistent: string): Promise<void> {
    const { volumes, securityContext } = this.#pod.spec
    const giveToGroup = (path: string, mode: number) => {
      chownSync(path, 0, securityContext.fsGroup)
      chmodSync(path, mode)
    }
    for (const { name, persistentVolumeClaim: claim, projected } of volumes) {
      const folder = claim === undefined ? join(this.#folder, name) : join(persistent, claim.claimName)
      this.#volumes.set(name, folder)
      if (mkdirSync(folder, { recursive: true }) !== undefined) giveToGroup(folder, 0o2775)
      else if (securityContext.fsGroupChangePolicy !== 'OnRootMismatch') await run(['chmod', '-R', 'g+rw', folder])
      for (const { secret, configMap } of projected?.sources ?? []) {
        const { name: source, items } = secret ?? configMap
        const { data } = await api(
          'GET',
          `/api/v1/namespaces/${this.#pod.metadata.namespace}/${secret ? 'secrets' : 'configmaps'}/${source}`,
        )
        for (const { key, path } of items) {
          mkdirSync(dirname(join(folder, path)), { recursive: true })
          writeFileSync(join(folder, path), Buffer.from(data[key], secret ? 'base64' : 'utf8'))
          giveToGroup(join(folder, path), projected.defaultMode)
        }
      }
    }
  }

  #spawn(container: Resource): ChildProcess {
    const { root, config } = this.#images.get(container.image)!
    const mounts = container.volumeMounts.flatMap(({ name, mountPath, readOnly }: Resource) => {
      mkdirSync(join(root, mountPath), { recursive: true })
      return [this.#volumes.get(name), mountPath, readOnly ? 'ro' : 'rw']
    })
    writeFileSync(join(root, 'etc/hosts'), '')
    const isolated = [
      'nsenter',
      `--net=/run/netns/${this.#network}`,
      'unshare',
      '--mount',
      '--pid',
      '--fork',
      '--kill-child',
    ]
    const mounted = ['sh', '-c', MOUNT, 'sh', root, ...mounts, join(this.#folder, 'hosts'), '/etc/hosts', 'ro', '--']
    const [program, ...args] = [
      ...isolated,
      ...mounted,
      ...this.#inRoot(container, [...config.Entrypoint, ...container.args]),
    ]
    this.#child = spawn(program!, args, { stdio: ['ignore', this.#log, this.#log] })
    return this.#child
  }

  #inRoot(container: Resource, command: readonly string[]): string[] {
    const { root, config } = this.#images.get(container.image)!
    const { runAsUser, runAsGroup, fsGroup } = this.#pod.spec.securityContext
    const variables = [...config.Env, ...(container.env ?? []).map(({ name, value }: Resource) => `${name}=${value}`)]
    return [
      'env',
      '-i',
      ...variables,
      '/usr/sbin/chroot',
      `--userspec=${runAsUser}:${runAsGroup}`,
      `--groups=${fsGroup}`,
      root,
      ...command,
    ]
  }

  /** Of process 1 in the container. */
  #pid(): number {
    const { pid } = this.#child!
    return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10)
  }

  async #get({ ports }: Resource, { path, port, scheme }: Resource, seconds: number): Promise<boolean> {
    const { containerPort } = ports.find(({ name }: Resource) => name === port)
    const url = `${scheme.toLowerCase()}://${this.#address}:${containerPort}${path}`
    try {
      if (scheme === 'HTTPS') return (await getUnverified(url, seconds * 1_000)).status === 200
      const response = await fetch(url, {
        signal: AbortSignal.timeout(seconds * 1_000),
        headers: { connection: 'close' },
      })
      await response.arrayBuffer()
      return response.ok
    } catch {
      return false
    }
  }

  async #report(status: Resource): Promise<void> {
    const [{ name, image }] = this.#pod.spec.containers
    const whole = {
      phase: 'Running',
      podIP: this.#address,
      podIPs: [{ ip: this.#address }],
      conditions: [{ type: 'Ready', status: status.ready ? 'True' : 'False' }],
      containerStatuses: [{ name, image, imageID: image, ...status }],
    }
    await api('PATCH', `${this.#path}/status`, { status: whole })
  }
}
