/**
 * Node's compile cache for the processes of the demo. Without it, each of the twelve nodes strips the types of all sources: that doubles the CPU
 * time of a start and needs 30 MB more memory. A killed process writes no cache, so a separate process fills it first. The published package
 * is one JavaScript file and needs no cache.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { flushCompileCache } from 'node:module'

const FROM_SOURCES = import.meta.filename.endsWith('.ts')

/** Environment variables that make nodes use the cache in `folder`. */
export function compileCacheEnvironment(folder: string): Readonly<Record<string, string>> {
  return FROM_SOURCES ? { NODE_COMPILE_CACHE: folder } : {}
}

/** Fills the cache. A failure only makes the start slower. */
export async function fillCompileCache(folder: string): Promise<void> {
  if (!FROM_SOURCES) return
  const filler = spawn(process.execPath, [import.meta.filename], {
    stdio: 'ignore',
    env: { ...process.env, ...compileCacheEnvironment(folder) },
  })
  await once(filler, 'close').catch(() => undefined)
}

if (import.meta.main) {
  await Promise.all([
    import('../cli/commands/run.ts'),
    import('../daemon/run-node.ts'),
    import('../daemon/desk/main.ts'),
    import('../daemon/desk/chain-service.ts'),
    import('../api/hono-listener.ts'),
    import('../cli/program.ts'),
    import('../cli/logger.ts'),
  ])
  flushCompileCache()
}
