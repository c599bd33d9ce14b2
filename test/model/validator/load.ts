/** Loads a search together with its own copy of the core, which may have a planted defect. */

import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { bundle, type Patch } from '../../sim/jobs/bundle.ts'

interface Modules {
  readonly fence: typeof import('./fence.ts')
  readonly orders: typeof import('./orders.ts')
  readonly shares: typeof import('./shares.ts')
}

export async function load<Name extends keyof Modules>(name: Name, patches: readonly Patch[]): Promise<Modules[Name]> {
  const { path, remove } = await bundle(patches, join(import.meta.dirname, `${name}.ts`))
  try {
    // Private fields become ordinary ones, so that `snapshot.ts` compares whole states.
    writeFileSync(path, readFileSync(path, 'utf8').replace(/(?<=[.\s*])#(?=[a-z])/g, '$'))
    return createRequire(import.meta.url)(path)
  } finally {
    remove()
  }
}
