/** Runs the nodes of a network with the program of a released version (`test/released`), until they are upgraded. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { ROOT } from '../../../node-runtime/scripts/bundle.ts'
import type { NetworkFiles } from '../../../node-runtime/src/network/init.ts'

/** The program finds the packages that it uses beside itself. Returns its path. */
export function unpackReleasedProgram(version: string, folder: string): string {
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  const program = join(folder, 'run.mjs')
  writeFileSync(program, brotliDecompressSync(readFileSync(join(ROOT, 'test/released', version, 'run.js.br'))))
  return program
}

/** Removes the settings that release 6bc14a0 does not know. */
export function configureForFirstRelease({ nodes }: NetworkFiles): void {
  for (const { configFile } of nodes) {
    const text = readFileSync(configFile, 'utf8')
    writeFileSync(configFile, text.replace(/^\[api\]\n(#.*\n)*names = \[\]\n/m, ''))
  }
}
