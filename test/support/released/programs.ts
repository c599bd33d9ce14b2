/** Runs a network with the programs of the last release (`test/released`), and upgrades them one by one. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { E2eNetwork, type E2eOptions } from '../e2e/network.ts'
import { LAST_RELEASE } from './releases.ts'
import { clientIn, programIn, unpack, workerIn } from './unpack.ts'

export interface ReleasedNetwork {
  readonly network: E2eNetwork
  /** Stops the node as systemd does, starts the present program, and waits until the network is whole again. */
  upgradeNode(node: string): Promise<void>
  /** The same for a node that has ended. */
  startUpgraded(node: string): Promise<void>
  /** Replaces the Worker as `wrangler deploy` does: the databases stay, and the nodes open new sessions. */
  upgradeControlPlane(): Promise<void>
}

export interface ReleasedOptions
  extends Pick<E2eOptions, 'clusters' | 'majorities' | 'policy' | 'prepare' | 'release' | 'rules'> {
  /** The nodes that begin with the present program. */
  readonly present?: readonly string[]
  /** The newest ledger rules that the released nodes know. With this option, a test can vote for rules that they lack. */
  readonly knownRules?: number
}

/** The control plane begins with the program of the release. */
export async function startReleasedNetwork(options: ReleasedOptions): Promise<ReleasedNetwork> {
  const upgraded = new Set(options.present)
  let folder: string
  let isDeployed = false
  const network = await E2eNetwork.start({
    preset: 'metro',
    rules: LAST_RELEASE.rules,
    ...options,
    async prepare(files) {
      folder = join(files.folder, 'released')
      unpack(folder)
      if (options.knownRules !== undefined) setKnownRules(programIn(folder), options.knownRules)
      await options.prepare?.(files)
    },
    programOf: (node) => (upgraded.has(node) ? undefined : programIn(folder)),
    workerOf: () => (isDeployed ? undefined : workerIn(folder)),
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
    async upgradeControlPlane() {
      isDeployed = true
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
export async function releasedClient(folder: string): Promise<ReleasedClient> {
  const own = mkdtempSync(join(folder, 'released-'))
  unpack(own)
  const command = clientIn(own)
  return { library: await import(command), command }
}

function setKnownRules(program: string, version: number): void {
  const parts = readFileSync(program, 'utf8').split(`KNOWN_RULES=${LAST_RELEASE.rules};`)
  expect(parts.length).toBe(2)
  writeFileSync(program, parts.join(`KNOWN_RULES=${version};`))
}
