/**
 * Keeps the programs and the published types of the checkout in which it runs, and a program for the Java library, which needs Maven.
 * Argument: the folder to write into. CONTRIBUTING.md says when to run it.
 */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { BUNDLERS } from './bundle-programs.ts'
import { compileJavaProgram, JAVA_PROGRAM } from './java-program.ts'
import { packFolder, writePacked } from './packed.ts'
import { buildPublishedTypes } from './published-types.ts'

async function keepJavaProgram(to: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-java-'))
  try {
    const source = join(folder, `${JAVA_PROGRAM}.java`)
    copyFileSync(join(import.meta.dirname, `${JAVA_PROGRAM}.java`), source)
    await compileJavaProgram(source, folder)
    packFolder(folder, to)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

const out = resolve(process.argv[2] ?? '')
mkdirSync(out, { recursive: true })
for (const [name, bundle] of Object.entries(BUNDLERS)) writePacked(join(out, name), await bundle())
writePacked(join(out, 'types.json'), Buffer.from(JSON.stringify(buildPublishedTypes())))
await keepJavaProgram(join(out, 'java'))
