/** Two equal networks: of this checkout, and of the last release. Each has its own nodes, control plane and client library, and the same bundler has built both. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { ROOT } from '../../node-runtime/scripts/bundle.ts'
import type { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { E2eNetwork, type E2eOptions } from '../support/e2e/network.ts'
import { BUNDLERS } from '../support/released/bundle-programs.ts'
import { readPacked } from '../support/released/packed.ts'
import { RELEASES, releasedPath } from '../support/released/releases.ts'

type ProgramName = keyof typeof BUNDLERS

export interface Side {
  readonly network: E2eNetwork
  readonly Client: typeof BatonClient
}

export const RELEASE = RELEASES.at(-1)!
/** Bundled packages call `require`. A killed node writes no compile cache at its exit, and without one its restarts take most of the run. */
const BANNER = `const require = process.getBuiltinModule('node:module').createRequire(import.meta.url)
require('node:module').flushCompileCache();`

export async function withSides<Result>(
  options: E2eOptions,
  measure: (present: Side, release: Side) => Promise<Result>,
): Promise<Result> {
  // Below `node_modules`, so that the programs find their packages.
  const parent = join(ROOT, 'node_modules/.cache')
  mkdirSync(parent, { recursive: true })
  const folder = mkdtempSync(join(parent, 'baton-bench-'))
  const starts = [
    startSide(join(folder, 'present'), options, (name) => BUNDLERS[name]()),
    startSide(join(folder, 'release'), options, async (name) => readPacked(releasedPath(RELEASE, name))),
  ] as const
  try {
    return await measure(...(await Promise.all(starts)))
  } finally {
    await Promise.allSettled(starts.map(async (start) => (await start).network.stop()))
    rmSync(folder, { recursive: true, force: true })
  }
}

async function startSide(
  folder: string,
  options: E2eOptions,
  programOf: (name: ProgramName) => Promise<Uint8Array>,
): Promise<Side> {
  mkdirSync(folder)
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  for (const name of Object.keys(BUNDLERS) as ProgramName[]) writeFileSync(join(folder, name), await programOf(name))
  const program = join(folder, 'node.js')
  await build({
    entryPoints: [join(folder, 'run.js')],
    outfile: program,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    external: ['sodium-native', 'esbuild', 'miniflare'],
    banner: { js: BANNER },
  })
  // A node looks for these threads beside its program.
  for (const thread of ['copy-thread.js', 'flush-thread.js']) symlinkSync(program, join(folder, thread))
  const { BatonClient: Client } = await import(join(folder, 'client.js'))
  const network = await E2eNetwork.start({
    ...options,
    rules: RELEASE.rules,
    programOf: () => program,
    workerOf: () => join(folder, 'worker.js'),
  })
  return { network, Client }
}
