/**
 * Builds a program that reports another version and speaks only the oldest supported version of each protocol.
 * Otherwise it is identical. In a rolling upgrade the nodes that are not upgraded yet run it.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Plugin } from 'esbuild'
import { bundleCommand, bundleDesk } from '../../../node-runtime/scripts/bundle.ts'
import { bundleWorker } from '../../../node-runtime/src/control-plane/bundled-worker.ts'

/** The version that it reports. */
export const PROGRAM_BEFORE = '0.0.0-before'

const RANGE = /(_PROTOCOL = \{ min: )(\d+)(, max: )\d+( \} as const)/

const oldestVersions: Plugin = {
  name: 'oldest-versions',
  setup({ onLoad }) {
    onLoad({ filter: /shared\/src\/protocol\/(control|peer)\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8')
      if (!RANGE.test(text)) throw new Error(`${path} has no range of versions`)
      const contents = text.replace(RANGE, '$1$2$3$2$4')
      return { contents, loader: 'ts' }
    })
    onLoad({ filter: /node-runtime\/src\/cli\/version\.ts$/ }, () => {
      return { contents: `export const VERSION: string = '${PROGRAM_BEFORE}'`, loader: 'ts' }
    })
  },
}

/** @returns the path of the Worker that speaks the oldest protocol versions */
export async function bundleWorkerBefore(folder: string): Promise<string> {
  const outfile = join(folder, 'worker-before.js')
  await bundleWorker(outfile, [oldestVersions])
  return outfile
}

/** @returns the path of the command */
export async function bundleVersionBefore(folder: string): Promise<string> {
  const outfile = join(folder, 'before.js')
  await bundleCommand(outfile, [oldestVersions])
  await bundleDesk(folder)
  return outfile
}
