/** A program that loads what `baton run` loads, and writes Node's compile cache. See `local-network/compile-cache.ts`. */
import { flushCompileCache } from 'node:module'

await Promise.all([
  import('./root-command.ts'),
  import('./run/run-options.ts'),
  import('./logger.ts'),
  import('./run/run.ts'),
  import('../daemon/run-node.ts'),
  import('../daemon/chain/api-thread/main.ts'),
  import('../daemon/chain/api-thread/chain-service.ts'),
  import('../api/hono-listener.ts'),
])
flushCompileCache()
