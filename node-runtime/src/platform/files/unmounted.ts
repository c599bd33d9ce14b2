/** Recognizes a mount point whose disk is missing. What is written there lands on the disk below, and is hidden by the next mount. */

import { readdir, readFile, realpath, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'

const SYSTEM = { fstab: '/etc/fstab', units: '/etc/systemd/system' }
/** By custom, these have only mount points. */
const FOR_MOUNTS = ['/mnt', '/media', '/net']

/** The folder at or above `path` where a file system should be mounted, and is not. */
export async function unmountedAbove(path: string, system = SYSTEM): Promise<string | null> {
  const real = await realpath(path).catch(() => path)
  const isAbove = (point: string) => join(real, '/').startsWith(join(point, '/'))
  const units = (await readdir(system.units).catch(() => [])).filter((name) => name.endsWith('.mount'))
  const unitTexts = await Promise.all(units.map((name) => textOf(join(system.units, name))))
  const planned = [
    ...pointsIn(await textOf(system.fstab)),
    ...unitTexts.flatMap((text) => /^Where\s*=\s*(\/.*?)\s*$/m.exec(text)?.[1] ?? []),
    ...FOR_MOUNTS,
  ].filter(isAbove)
  // By the device, because systemd lists each of a unit's `ReadWritePaths` as a mount.
  const { dev } = await stat(real)
  for (const point of planned) {
    if (point !== '/' && (await stat(dirname(point))).dev === dev) return FOR_MOUNTS.includes(point) ? real : point
  }
  return null
}

function pointsIn(table: string): readonly string[] {
  return [...table.matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\/\S*)/gm)].map(([, point]) => point!.replaceAll('\\040', ' '))
}

function textOf(file: string): Promise<string> {
  return readFile(file, 'utf8').catch(() => '')
}
