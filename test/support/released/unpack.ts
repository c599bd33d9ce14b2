/** Puts the programs of the last release into a folder. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readPacked } from './packed.ts'
import { LAST_RELEASE, releasedPath } from './releases.ts'

const ROOT = join(import.meta.dirname, '../../..')
/** A node looks for its threads and child processes beside its program. */
const SCRIPTS = ['copy-thread.mjs', 'flush-thread.mjs', 'confine-process.mjs', 'hsm-process.mjs']

export const programIn = (folder: string) => join(folder, 'node-runtime/released/run.mjs')
export const clientIn = (folder: string) => join(folder, 'node-runtime/released/client.mjs')
export const workerIn = (folder: string) => join(folder, 'worker.js')

/** A program finds the packages that it uses as the sources do: first those of the runtime, then those of the root. */
export function unpack(folder: string, root = ROOT): void {
  const own = dirname(programIn(folder))
  mkdirSync(own, { recursive: true })
  for (const path of ['node_modules', 'node-runtime/node_modules']) symlinkSync(join(root, path), join(folder, path))
  for (const script of SCRIPTS) symlinkSync('run.mjs', join(own, script))
  writeFileSync(clientIn(folder), readPacked(releasedPath(LAST_RELEASE, 'client.js')))
  writeFileSync(programIn(folder), readPacked(releasedPath(LAST_RELEASE, 'run.js')))
  writeFileSync(workerIn(folder), readPacked(releasedPath(LAST_RELEASE, 'worker.js')))
}
