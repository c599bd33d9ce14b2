/** The programs of a run: the bundle that `npm pack` ships, and those of the last release. */
import { copyFileSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { programIn, unpack, workerIn } from '../support/released/unpack.ts'
import { ROOT } from '../tidy/source-files.ts'
import { system } from './process.ts'

export type Library = typeof import('../../node-runtime/src/client/index.ts')

/** @param dist the folder of an installed package, in place of this checkout's bundle */
export async function writeProduct(folder: string, dist: string | undefined): Promise<void> {
  const { bundlePackage } = await import('../../node-runtime/scripts/bundle.ts')
  if (dist === undefined) await bundlePackage(join(folder, 'dist'))
  else cpSync(dist, join(folder, 'dist'), { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  writeFileSync(join(folder, 'node'), '')
  // Each user keeps compiled code in a folder of its own there.
  system('install', '-d', '-m', '1777', join(folder, 'cache'))
  mkdirSync(join(folder, 'checkout'))
  symlinkSync('checkout/node_modules', join(folder, 'node_modules'))
  unpack(join(folder, 'released'), join(folder, 'checkout'))
}

export class Product {
  readonly #folder: string

  /** The user of the nodes may be unable to reach the checkout, so Node and the packages are mounted here. */
  constructor(folder: string) {
    this.#folder = folder
    system('mount', '--bind', '-o', 'ro', ROOT, join(folder, 'checkout'))
    system('mount', '--bind', process.execPath, join(folder, 'node'))
  }

  get baton(): readonly string[] {
    return this.#command('dist/baton.js')
  }

  library(): Promise<Library> {
    return import(join(this.#folder, 'dist/client.js'))
  }

  get releasedNode(): readonly string[] {
    return this.#command(programIn('released'))
  }

  /** A command that runs the Worker of the last release. @param copy a new folder */
  releasedControlPlane(copy: string): readonly string[] {
    cpSync(join(this.#folder, 'dist'), join(copy, 'dist'), { recursive: true })
    copyFileSync(workerIn(join(this.#folder, 'released')), join(copy, 'dist/authentication-node.js'))
    for (const name of ['package.json', 'node_modules']) symlinkSync(join(this.#folder, name), join(copy, name))
    return [process.execPath, join(copy, 'dist/baton.js')]
  }

  #command(file: string): readonly string[] {
    return [join(this.#folder, 'node'), join(this.#folder, file)]
  }
}
