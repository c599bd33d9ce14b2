/** Runs a network with the programs of a released version (`test/released`), and upgrades them one by one. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { NetworkFiles } from '../../../node-runtime/src/network/init.ts'
import { E2eNetwork, type E2eOptions } from '../e2e/network.ts'
import { readPacked } from './packed.ts'
import { type Release, releasedPath } from './releases.ts'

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
  /** Replaces the Worker as `wrangler deploy` does: the databases stay, and the nodes open new sessions. */
  upgradeControlPlane(): Promise<void>
}

/** All nodes and the control plane begin with the programs of the release. */
export async function startReleasedNetwork(
  release: Release,
  options: Pick<E2eOptions, 'clusters' | 'majorities'>,
): Promise<ReleasedNetwork> {
  const isFirst = release.version === '0.1.0'
  const upgraded = new Set<string>()
  let program: string | undefined
  let worker: string | undefined
  const network = await E2eNetwork.start({
    ...options,
    preset: 'metro',
    ...(isFirst ? { rules: 1 } : {}),
    prepare(files) {
      if (isFirst) removeApiNames(files)
      program = unpackRun(release, join(files.folder, 'released'))
      worker = join(files.folder, 'released/worker.js')
      writeFileSync(worker, readPacked(releasedPath(release, 'worker.js')) + (isFirst ? DEPLOY_WITH_VARIABLES : ''))
    },
    programOf: (node) => (upgraded.has(node) ? undefined : program),
    workerOf: () => worker,
  })
  return {
    network,
    async upgradeNode(node) {
      network.signal(node, 'SIGTERM')
      expect(await network.ended(node)).toBe('exit status 0')
      upgraded.add(node)
      network.start(node)
      await network.whole()
    },
    async upgradeControlPlane() {
      worker = undefined
      await network.killAuthority()
      await network.startAuthority()
    },
  }
}

/** The program finds the packages that it uses as the sources do: first those of the runtime, then those of the root. Returns its path. */
function unpackRun(release: Release, folder: string): string {
  mkdirSync(join(folder, 'node-runtime'), { recursive: true })
  for (const path of ['node_modules', 'node-runtime/node_modules']) symlinkSync(join(ROOT, path), join(folder, path))
  const program = join(folder, 'node-runtime/run.mjs')
  writeFileSync(program, readPacked(releasedPath(release, 'run.js')))
  return program
}

/** 0.1.0 does not know this setting. */
function removeApiNames({ nodes }: NetworkFiles): void {
  for (const { configFile } of nodes) {
    const text = readFileSync(configFile, 'utf8')
    writeFileSync(configFile, text.replace(/^\[api\]\n(#.*\n)*names = \[\]\n/m, ''))
  }
}
