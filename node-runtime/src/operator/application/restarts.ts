/** Finds a module that keeps state of its own: each transaction also runs on an instance that has not seen those before it, like a node after a restart. */

import type { Application } from '@baton/shared/core/chain/application'

/** Loading is asynchronous and executing is not, so the instances are made ahead. Each then sees only one transaction of so many. */
const INSTANCES = 31

export const KEEPS_STATE = 'the module keeps state outside its view: after a restart, the result differs in'

export async function restartsOf(load: () => Promise<Application>): Promise<() => Application> {
  const instances: Application[] = []
  while (instances.length < INSTANCES) instances.push(await load())
  let used = 0
  return () => instances[used++ % INSTANCES]!
}
