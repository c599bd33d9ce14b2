/** The code that makes, runs and uses a network, from this checkout or from another one in which `npm ci` has run. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

export const THIS_CHECKOUT = join(import.meta.dirname, '../../..')

/** The other checkout must have these files, with the same exports. */
const FILES = [
  'client/baton-client.ts',
  'operator/control-plane/bundled-worker.ts',
  'operator/network/init.ts',
  'platform/program/entry.ts',
  'platform/program/heap-options.ts',
  'trial/local-network/wrong-application.ts',
]

export type Checkout = typeof import('../../../node-runtime/src/client/baton-client.ts') &
  typeof import('../../../node-runtime/src/operator/control-plane/bundled-worker.ts') &
  typeof import('../../../node-runtime/src/operator/network/init.ts') &
  typeof import('../../../node-runtime/src/platform/program/entry.ts') &
  typeof import('../../../node-runtime/src/platform/program/heap-options.ts') &
  typeof import('../../../node-runtime/src/trial/local-network/wrong-application.ts')

export async function loadCheckout(root = THIS_CHECKOUT): Promise<Checkout> {
  const modules = FILES.map((file) => import(pathToFileURL(join(root, 'node-runtime/src', file)).href))
  return Object.assign({}, ...(await Promise.all(modules)))
}
