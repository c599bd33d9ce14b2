/** Runs a network with the programs of a released version (`test/released`), and upgrades them one by one. */
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import type { NetworkFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { E2eNetwork, type E2eOptions } from '../e2e/network.ts'
import { readPacked } from './packed.ts'
import { RELEASES, type Release, releasedPath } from './releases.ts'

const ROOT = join(import.meta.dirname, '../../..')

/** The Worker of 0.1.0 reads its network from variables. The harness passes it to `deployWith`, as a folder of `baton control-plane write` does. */
const DEPLOY_WITH_VARIABLES = `
import { env as variablesOfWorker } from 'cloudflare:workers'
export function deployWith({ genesis, authorityChanges }) {
  Object.assign(variablesOfWorker, { GENESIS: genesis, AUTHORITY_CHANGES: authorityChanges })
}
`

export interface ReleasedNetwork {
  readonly network: E2eNetwork
  /** Stops the node as systemd does, starts the present program, and waits until the network is whole again. */
  upgradeNode(node: string): Promise<void>
  /** The same for a node that has ended. */
  startUpgraded(node: string): Promise<void>
  /** Replaces the Worker as `wrangler deploy` does: the databases stay, and the nodes open new sessions. @param to default: the present version */
  upgradeControlPlane(to?: Release): Promise<void>
}

export interface ReleasedOptions
  extends Pick<E2eOptions, 'clusters' | 'majorities' | 'policy' | 'prepare' | 'release'> {
  /** The release that a node begins with, or null for the present version. Default: that of the control plane. */
  readonly releaseOf?: (node: string) => Release | null
}

/** The control plane begins with the program of the release, and the network has the files of that release. */
export async function startReleasedNetwork(release: Release, options: ReleasedOptions): Promise<ReleasedNetwork> {
  const { releaseOf = () => release, prepare } = options
  const upgraded = new Set<string>()
  let folder: string
  let deployed: Release | undefined = release
  const network = await E2eNetwork.start({
    ...options,
    preset: 'metro',
    rules: release.rules,
    async prepare(files) {
      if (isFirst(release)) removeApiNames(files)
      folder = join(files.folder, 'released')
      unpack(folder)
      await prepare?.(files)
    },
    programOf(node) {
      const its = upgraded.has(node) ? null : releaseOf(node)
      return its === null ? undefined : programIn(folder, its)
    },
    workerOf: () => deployed && workerIn(folder, deployed),
  })
  const startUpgraded = async (node: string) => {
    upgraded.add(node)
    network.start(node)
    await network.whole()
  }
  return {
    network,
    startUpgraded,
    async upgradeNode(node) {
      network.signal(node, 'SIGTERM')
      expect(await network.ended(node)).toBe('exit status 0')
      await startUpgraded(node)
    },
    async upgradeControlPlane(to) {
      deployed = to
      await network.killAuthority()
      await network.startAuthority()
    },
  }
}

export interface ReleasedClient {
  /** With the types of the present library, of which it has a part. */
  readonly library: typeof import('../../../node-runtime/src/client/index.ts')
  /** The program of `baton submit` and `baton query`. */
  readonly command: string
}

/** @param folder of the test, which removes it */
export async function releasedClient(release: Release, folder: string): Promise<ReleasedClient> {
  const own = mkdtempSync(join(folder, 'released-'))
  unpack(own)
  const command = clientIn(own, release)
  return { library: await import(command), command }
}

const isFirst = ({ version }: Release) => version === '0.1.0'
const programIn = (folder: string, { commit }: Release) => join(folder, `node-runtime/${commit}/run.mjs`)
const clientIn = (folder: string, { commit }: Release) => join(folder, `node-runtime/${commit}/client.mjs`)
const workerIn = (folder: string, { commit }: Release) => join(folder, `worker-${commit}.js`)

/** A program finds the packages that it uses as the sources do: first those of the runtime, then those of the root. */
function unpack(folder: string): void {
  mkdirSync(join(folder, 'node-runtime'), { recursive: true })
  for (const path of ['node_modules', 'node-runtime/node_modules']) symlinkSync(join(ROOT, path), join(folder, path))
  for (const release of RELEASES) {
    const own = dirname(programIn(folder, release))
    mkdirSync(own)
    // A node looks for these threads beside its program.
    for (const thread of ['copy-thread.js', 'flush-thread.js']) symlinkSync('run.mjs', join(own, thread))
    writeFileSync(clientIn(folder, release), readPacked(releasedPath(release, 'client.js')))
    writeFileSync(programIn(folder, release), readPacked(releasedPath(release, 'run.js')))
    const worker = readPacked(releasedPath(release, 'worker.js'))
    writeFileSync(workerIn(folder, release), worker + (isFirst(release) ? DEPLOY_WITH_VARIABLES : ''))
  }
}

/** 0.1.0 does not know this setting. */
function removeApiNames({ nodes }: NetworkFiles): void {
  for (const { configFile } of nodes) {
    const text = readFileSync(configFile, 'utf8')
    writeFileSync(configFile, text.replace(/^\[api\]\n(#.*\n)*names = \[\]\n/m, ''))
  }
}
