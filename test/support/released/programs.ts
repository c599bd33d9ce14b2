/** Runs a network with the programs of a released version (`test/released`), and upgrades them one by one. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { NetworkFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { E2eNetwork, type E2eOptions } from '../e2e/network.ts'
import type { Release } from './releases.ts'
import { clientIn, isFirst, programIn, unpack, withoutApiNames, workerIn } from './unpack.ts'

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

function removeApiNames({ nodes }: NetworkFiles): void {
  for (const { configFile } of nodes) writeFileSync(configFile, withoutApiNames(readFileSync(configFile, 'utf8')))
}
