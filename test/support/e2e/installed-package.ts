/** Packs and installs the package, as a user does. */
import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'

const ROOT = join(import.meta.dirname, '../../..')
/** PATH has only the development Node, so the installed command cannot use anything else of the repository. */
export const ENV = { ...process.env, PATH: [join(process.execPath, '..'), process.env.PATH].join(delimiter) }
export const run = promisify(execFile)

export interface InstalledPackage {
  readonly tarball: string
  /** Path of the command. */
  readonly baton: string
}

/** @param folder an empty one; @param options of `npm install` */
export async function installPackage(folder: string, options: readonly string[] = []): Promise<InstalledPackage> {
  await run('npm', ['pack', '-w', 'node-runtime', '--pack-destination', folder], { cwd: ROOT, env: ENV })
  const tarball = join(folder, readdirSync(folder).find((file) => file.endsWith('.tgz'))!)
  const prefix = join(folder, 'prefix')
  await run('npm', ['install', '-g', '--no-audit', '--no-fund', '--prefix', prefix, ...options, tarball], {
    cwd: folder,
    env: ENV,
  })
  return { tarball, baton: join(prefix, 'bin/baton') }
}
