/** The built console: part of the published package, and made on demand in a checkout. */
import { execFile } from 'node:child_process'
import { readFile, rename, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import type { ConsoleFiles } from '@baton/shared/insight/console-files'
import { makeFolder } from '../platform/files/make-folder.ts'

export interface BuiltConsole {
  readonly files: ConsoleFiles
  /** When each source was changed, by its path from the root of the checkout. */
  readonly sources: Readonly<Record<string, number>>
}

const IS_CHECKOUT = import.meta.filename.endsWith('.ts')
const ROOT = join(import.meta.dirname, '../../..')
/** wrangler.toml names it too. */
const CACHE = join(ROOT, 'node_modules/.cache/baton/console.json')
const BUILT_BYTES_MAX = 4 * 1024 * 1024

export async function consoleFiles(): Promise<ConsoleFiles> {
  if (IS_CHECKOUT) return (await builtConsole()).files
  return JSON.parse(await readFile(join(import.meta.dirname, 'console.json'), 'utf8'))
}

/** Works only in a checkout. Builds in another process, because loading the bundler would delay the heartbeats of a node. */
export async function builtConsole(): Promise<BuiltConsole> {
  const cached = await readCache().catch(() => null)
  if (cached !== null) return cached
  const script = join(import.meta.dirname, '../operator/console/build/bundle.ts')
  const { stdout } = await promisify(execFile)(process.execPath, [script], { maxBuffer: BUILT_BYTES_MAX })
  // A checkout that cannot be written builds each time.
  await writeCache(stdout).catch(() => undefined)
  return JSON.parse(stdout)
}

/** Null when a source has changed since. */
async function readCache(): Promise<BuiltConsole | null> {
  const built = JSON.parse(await readFile(CACHE, 'utf8')) as BuiltConsole
  const same = Object.entries(built.sources).map(async ([path, at]) => (await stat(join(ROOT, path))).mtimeMs === at)
  return (await Promise.all(same)).includes(false) ? null : built
}

async function writeCache(text: string): Promise<void> {
  const own = `${CACHE}.${crypto.randomUUID()}`
  makeFolder(dirname(CACHE))
  await writeFile(own, text)
  await rename(own, CACHE)
}
