/**
 * The program of the demo's nodes in a checkout: the sources, bundled as in the published package. A node starts from it in half the processor
 * time, and a scripted run starts two dozen nodes.
 */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'

const IS_CHECKOUT = import.meta.filename.endsWith('.ts')
const BUNDLER = join(import.meta.dirname, '../../../scripts/bundle.ts')

/** Returns the path of the program, below `folder`. Undefined in the published package, which is that program. */
export async function bundleNodeProgram(folder: string): Promise<string | undefined> {
  if (!IS_CHECKOUT) return undefined
  const out = join(folder, 'program')
  await promisify(execFile)(process.execPath, [BUNDLER, '--program', out])
  return join(out, 'main.js')
}
