/** The bundled program of a checkout. The demo and the tests start their processes from it, in a fraction of the time that the sources need. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, symlinkSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keepNewest } from '../files/keep-newest.ts'
import { makeFolder } from '../files/make-folder.ts'
import { whyNotWritable } from '../files/writable.ts'

const ROOT = join(import.meta.dirname, '../../../..')
const BUNDLER = join(import.meta.dirname, '../../../scripts/bundle.ts')
/** Below `node_modules`, the program finds its native packages. */
const BUILDS = join(ROOT, 'node_modules/.cache/baton/programs')
const SOURCES = ['shared/src', 'worker/src', 'node-runtime/src', 'node-runtime/scripts']
const MANIFESTS = ['package-lock.json', 'node-runtime/package.json']
/** A running demo restarts its nodes from the build that it began with, so the builds that were last used stay. */
const BUILDS_KEPT = 12

let built: string | undefined

/** @returns the folder that corresponds to `dist` of the package; the same one for the life of this process */
export function checkoutBuild(): string {
  built ??= join(whyNotWritable(BUILDS) === null ? keptBuild() : temporaryBuild(), 'dist')
  return built
}

/** Changes when a source is written, added or removed. */
export function sourcesStamp(root: string): string {
  const below = (folder: string) =>
    readdirSync(join(root, folder), { recursive: true }).map((name) => `${folder}/${name}`)
  const stamps = [...MANIFESTS, ...SOURCES.flatMap(below)].map((path) => {
    const stats = statSync(join(root, path), { throwIfNoEntry: false })
    return stats?.isFile() ? `${path} ${stats.size} ${stats.mtimeMs}\n` : ''
  })
  return hash('sha256', stamps.join('')).slice(0, 16)
}

function keptBuild(): string {
  const folder = join(BUILDS, sourcesStamp(ROOT))
  if (existsSync(folder)) {
    utimesSync(folder, new Date(), new Date())
    return folder
  }
  makeFolder(BUILDS)
  keepNewest(BUILDS, BUILDS_KEPT)
  const unfinished = `${folder}.${crypto.randomUUID()}`
  try {
    bundleInto(unfinished)
    renameSync(unfinished, folder)
  } catch (error) {
    rmSync(unfinished, { recursive: true, force: true })
    // Another process may have finished the same build first.
    if (!existsSync(folder)) throw error
  }
  return folder
}

function temporaryBuild(): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-program-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  bundleInto(folder)
  return folder
}

function bundleInto(folder: string): void {
  // esbuild is written in Go, and otherwise spends much of so short a run on collecting garbage.
  const env = { ...process.env, GOGC: 'off', GOMEMLIMIT: '1GiB' }
  execFileSync(process.execPath, [BUNDLER, '--checkout', folder], { env, stdio: 'pipe' })
}
