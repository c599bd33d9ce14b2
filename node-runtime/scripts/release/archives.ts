/** The forms that are one tar file: the archives, which run from any folder, and the npm package. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Build, below, writeTar } from './files.ts'
import type { Architecture } from './inputs.ts'
import { COMMAND, NODE, type Part } from './parts.ts'
import { sbom } from './sbom.ts'

const LAUNCHER = `#!/bin/sh
# Starts Baton with the Node of its own folder, also through a link to this file.
folder=$(readlink -f -- "$0") || exit
folder=\${folder%/bin/*}
exec "$folder/${NODE}" "$folder/${COMMAND}" "$@"
`

export const stemOf = (name: string, arch: Architecture, { version }: Build) => `${name}-${version}-linux-${arch.name}`

export async function writeArchive(name: string, { files }: Part, arch: Architecture, build: Build): Promise<void> {
  const all = [...files, { path: 'bin/baton', text: LAUNCHER, isProgram: true }]
  await writeTar(join(build.out, `${stemOf(name, arch, build)}.tar.gz`), below(`${name}-${build.version}`, all), build)
}

/** Not by `npm pack`, whose bytes depend on the umask and on the version of npm. */
export async function writeNpmPackage(
  name: 'node' | 'host' | 'client',
  { files, components }: Part,
  build: Build,
): Promise<void> {
  const stem = join(build.out, `baton-${name}-${build.version}`)
  await writeTar(`${stem}.tgz`, below('package', files), build)
  writeFileSync(`${stem}.cdx.json`, sbom(name === 'client' ? '@baton/client' : '@baton/node', components, build))
}
