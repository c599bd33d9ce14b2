/** Puts the programs of all released versions into a folder. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readPacked } from './packed.ts'
import { RELEASES, type Release, releasedPath } from './releases.ts'

const ROOT = join(import.meta.dirname, '../../..')
/** A node looks for its threads and child processes beside its program. From 0.5.0 on, their names end as that of the program does. */
const SCRIPTS = [
  'copy-thread.js',
  'flush-thread.js',
  'copy-thread.mjs',
  'flush-thread.mjs',
  'confine-process.mjs',
  'hsm-process.mjs',
]

/** The Worker of 0.1.0 reads its network from variables. The harness passes it to `deployWith`, as a folder of `baton control-plane write` does. */
const DEPLOY_WITH_VARIABLES = `
import { env as variablesOfWorker } from 'cloudflare:workers'
export function deployWith({ genesis, authorityChanges }) {
  Object.assign(variablesOfWorker, { GENESIS: genesis, AUTHORITY_CHANGES: authorityChanges })
}
`

export const isFirst = ({ version }: Release) => version === '0.1.0'
export const programIn = (folder: string, { commit }: Release) => join(folder, `node-runtime/${commit}/run.mjs`)
export const clientIn = (folder: string, { commit }: Release) => join(folder, `node-runtime/${commit}/client.mjs`)
export const workerIn = (folder: string, { commit }: Release) => join(folder, `worker-${commit}.js`)

/** A program finds the packages that it uses as the sources do: first those of the runtime, then those of the root. */
export function unpack(folder: string, root = ROOT): void {
  mkdirSync(join(folder, 'node-runtime'), { recursive: true })
  for (const path of ['node_modules', 'node-runtime/node_modules']) symlinkSync(join(root, path), join(folder, path))
  for (const release of RELEASES) {
    const own = dirname(programIn(folder, release))
    mkdirSync(own)
    for (const script of SCRIPTS) symlinkSync('run.mjs', join(own, script))
    writeFileSync(clientIn(folder, release), readPacked(releasedPath(release, 'client.js')))
    writeFileSync(programIn(folder, release), readPacked(releasedPath(release, 'run.js')))
    const worker = readPacked(releasedPath(release, 'worker.js'))
    writeFileSync(workerIn(folder, release), worker + (isFirst(release) ? DEPLOY_WITH_VARIABLES : ''))
  }
}

/** 0.1.0 does not know this setting of baton.toml. */
export function withoutApiNames(config: string): string {
  return config.replace(/^\[api\]\n(#.*\n)*names = \[\]\n/m, '')
}
