/** The images of a release, built from this checkout and unpacked. */
import { existsSync, globSync, mkdirSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import type { Image } from './kubelet.ts'
import { run } from './run.ts'

const ROOT = join(import.meta.dirname, '../..')

/** Needs the network, for what the release pins. */
export async function buildImages(out: string): Promise<void> {
  const arch = process.arch === 'x64' ? 'amd64' : process.arch
  await run(
    [
      'npm',
      'run',
      'release',
      '--',
      '--only',
      'image',
      '--arch',
      arch,
      '--quick',
      '--dirty',
      '--unchecked',
      '--out',
      out,
    ],
    {
      cwd: ROOT,
    },
  )
}

/** By their tags. */
export async function unpackImages(release: string, folder: string): Promise<ReadonlyMap<string, Image>> {
  const images = new Map<string, Image>()
  for (const [number, file] of globSync(join(release, '*.oci.tar')).entries()) {
    const [layout, root] = [join(folder, `layout-${number}`), join(folder, `root-${number}`)]
    for (const made of [layout, root]) mkdirSync(made, { recursive: true })
    await run(['tar', '-xf', file, '-C', layout])
    const read = (path: string) => JSON.parse(readFileSync(join(layout, path), 'utf8'))
    const [{ Config, RepoTags, Layers }] = read('manifest.json')
    for (const layer of Layers) await run(['tar', '--numeric-owner', '-xf', join(layout, layer), '-C', root])
    if (existsSync(join(root, 'bin/sh'))) throw new Error(`${file} has a shell`)
    images.set(RepoTags[0], { root, config: read(Config).config })
  }
  return images
}

/** The command of an image, as an operator's machine runs it. */
export function commandOf({ root }: Image): readonly string[] {
  const script = realpathSync(join(root, 'usr/bin/baton'))
  return [join(root, /^#!(.*)/.exec(readFileSync(script, 'utf8'))![1]!), script]
}
