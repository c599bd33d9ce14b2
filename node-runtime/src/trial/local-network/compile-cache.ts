/**
 * Node's compile cache for the processes of a local network. Without it, each of the twelve nodes strips the types of all sources: that doubles the CPU
 * time of a start and needs 30 MB more memory. A killed process writes no cache, so a separate process fills it first. The published package
 * is one JavaScript file and needs no cache.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

const FROM_SOURCES = import.meta.filename.endsWith('.ts')
const INHERITED = process.env.NODE_COMPILE_CACHE

/** Environment variables that make nodes use the cache of this process, or else one in `folder`. */
export function compileCacheEnvironment(folder: string): Readonly<Record<string, string>> {
  return FROM_SOURCES ? { NODE_COMPILE_CACHE: INHERITED || folder } : {}
}

/** Fills the cache. A failure only makes the start slower. */
export async function fillCompileCache(folder: string): Promise<void> {
  if (!FROM_SOURCES) return
  const filler = spawn(process.execPath, [join(import.meta.dirname, '../../cli/fill-compile-cache.ts')], {
    stdio: 'ignore',
    env: { ...process.env, ...compileCacheEnvironment(folder) },
  })
  await once(filler, 'close').catch(() => undefined)
}
