/** The native libraries of a node, for tests and benchmarks that compare them. */
import { copyFileSync, mkdtempSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { buildVerifier } from '../../node-runtime/scripts/build-verifier.ts'
import {
  chooseLibrary,
  DALEK_FILE,
  type DalekModule,
  type Library,
} from '../../node-runtime/src/daemon/chain/verifier/libraries.ts'

export interface Dalek {
  readonly library: Library
  readonly module: DalekModule
}

/** Builds it. Each call loads another copy, below `folder`, which has no tables yet. Throws without cargo. */
export function freshDalek(folder: string): Dalek {
  const built = buildVerifier()
  if (typeof built === 'string') throw new Error(`curve25519-dalek is needed, but ${built}`)
  const path = join(mkdtempSync(join(folder, 'copy-')), DALEK_FILE)
  copyFileSync(built.file, path)
  return { library: expected('curve25519-dalek', path), module: createRequire(import.meta.url)(path) }
}

export function libsodium(): Library {
  return expected('libsodium')
}

function expected(name: Library['name'], path?: string): Library {
  const { library, refusals } = chooseLibrary(path)
  if (library?.name !== name) throw new Error(`${name} is needed: ${refusals.join('; ') || 'it is not installed'}`)
  return library
}
