/** The command as it is published. From the sources a node needs about 25 MB more memory. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { addVerifier, bundleProgram, ROOT } from '../../node-runtime/scripts/bundle.ts'

let bundled: Promise<string> | undefined

/** @param withDalek only the first call decides @returns its path */
export function publishedProgram(withDalek = true): Promise<string> {
  bundled ??= bundle(withDalek)
  return bundled
}

async function bundle(withDalek: boolean): Promise<string> {
  // Below `node_modules`, so that it finds libsodium.
  const parent = join(ROOT, 'node_modules/.cache')
  mkdirSync(parent, { recursive: true })
  const folder = mkdtempSync(join(parent, 'baton-bench-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  const program = join(folder, 'main.js')
  await bundleProgram(folder)
  if (withDalek) addVerifier(folder)
  return program
}
