/** The OCI images. Each is a layout in one tar file, with the list that `docker load` reads. They have no shell, and no program but Node and workerd. */
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { type Component, licenceFiles, sha256Of, standardText } from '../components.ts'
import { stemOf } from './archives.ts'
import { type Build, type Entry, writeTar } from './files.ts'
import {
  type Architecture,
  GCC_VERSION,
  IMAGE_GLIBC_VERSION,
  imageLibraries,
  NODE_VERSION,
  rust,
  sysrootIn,
} from './inputs.ts'
import { INSTALLED, installed, type Part, type Parts, together, withNotices } from './parts.ts'
import { sbom } from './sbom.ts'

const USER = 10_001
const HOME = 'var/lib/baton'
const TYPE = 'application/vnd.oci.image'
/** libresolv is for the daemon of a chain, which an operator adds to the image. */
const GLIBC = ['libc.so.6', 'libdl.so.2', 'libm.so.6', 'libpthread.so.0', 'libresolv.so.2', 'librt.so.1']

interface Blob {
  readonly descriptor: { readonly mediaType: string; readonly digest: string; readonly size: number }
  readonly entry: Entry
}

interface Layer extends Blob {
  readonly uncompressed: string
}

/** The image of the control plane is that of a node with one more layer. */
export async function writeImages(parts: Parts, arch: Architecture, build: Build): Promise<void> {
  const system = withNotices('image', systemPart(arch), build, `${INSTALLED}/legal`)
  const layers = [await layer(system.files, build), await layer([{ path: HOME, isFolder: true }], build, USER)]
  const content = [system]
  for (const [name, part] of Object.entries(parts)) {
    layers.push(await layer(installed(part.files), build))
    content.push(part)
    const stem = join(build.out, `${stemOf(name, arch, build)}.oci`)
    await writeTar(`${stem}.tar`, layout(name, layers, arch, build), build, { isCompressed: false })
    writeFileSync(`${stem}.cdx.json`, sbom(name, together(content).components, build))
  }
}

function systemPart(arch: Architecture): Part {
  const libraries = imageLibraries(arch)
  const sysroot = sysrootIn(libraries, arch)
  const library = (from: string): Entry => ({ path: `lib64/${basename(from)}`, from, isProgram: true })
  const files: Entry[] = [
    { path: arch.loader, from: join(sysroot, arch.loader), isProgram: true },
    ...GLIBC.map((name) => library(join(sysroot, 'lib64', name))),
    ...['libatomic.so.1', 'libgcc_s.so.1', 'libstdc++.so.6'].map((name) => library(join(libraries, 'lib', name))),
    { path: 'etc/passwd', text: `root:x:0:0::/:/sbin/nologin\nbaton:x:${USER}:${USER}::/${HOME}:/sbin/nologin\n` },
    { path: 'etc/group', text: `root:x:0:\nbaton:x:${USER}:\n` },
    { path: 'etc/nsswitch.conf', text: 'passwd: files\ngroup: files\nhosts: files dns\n' },
    // For workerd, and for the daemon of a chain. Node has its own.
    { path: 'etc/ssl/certs/ca-certificates.crt', text: `${rootCertificates.join('\n')}\n` },
    { path: 'etc/ssl/cert.pem', link: 'certs/ca-certificates.crt' },
    ...['dev', 'proc', 'sys', dirname(HOME)].map((path): Entry => ({ path, isFolder: true })),
    { path: 'tmp', isFolder: true, isShared: true },
  ]
  const gpl = readFileSync(join(rust(), 'share/doc/rust/licenses/GPL-3.0-or-later.txt'), 'utf8')
  const exception = readFileSync(join(libraries, 'share/licenses/gcc-libs/RUNTIME.LIBRARY.EXCEPTION'), 'utf8')
  const ofGcc = (name: string, file: string): Component => ({
    name,
    version: GCC_VERSION,
    purl: `pkg:conda/${name}@${GCC_VERSION}?channel=conda-forge`,
    sha256: sha256Of(join(libraries, 'lib', file)),
    license: 'GPL-3.0-or-later WITH GCC-exception-3.1',
    text: `${exception}\n${gpl}`.trim(),
  })
  const glibc: Component = {
    name: 'glibc',
    version: IMAGE_GLIBC_VERSION,
    purl: `pkg:rpm/almalinux/glibc@${IMAGE_GLIBC_VERSION}?arch=${arch.machine}&distro=almalinux-9`,
    sha256: sha256Of(join(sysroot, 'lib64/libc.so.6')),
    license: 'LGPL-2.1-or-later',
    text: licenceFiles(join(sysroot, 'usr/share/licenses/glibc')),
  }
  const certificates: Component = {
    name: 'node-root-certificates',
    version: NODE_VERSION,
    purl: `pkg:generic/node-root-certificates@${NODE_VERSION}`,
    license: 'MPL-2.0',
    text: standardText('MPL-2.0', 'the contributors to NSS, of the Mozilla project'),
  }
  return {
    files,
    components: [glibc, ofGcc('libgcc', 'libgcc_s.so.1'), ofGcc('libstdcxx', 'libstdc++.so.6'), certificates],
  }
}

function layout(name: string, layers: readonly Layer[], arch: Architecture, { version, commit, time }: Build): Entry[] {
  const created = new Date(time * 1_000).toISOString()
  const platform = { architecture: arch.name, os: 'linux' }
  const labels = Object.entries({ title: name, version, revision: commit, created, licenses: 'Apache-2.0' })
  const config = json(`${TYPE}.config.v1+json`, {
    created,
    ...platform,
    config: {
      // A number, because Kubernetes cannot tell whether a name means root.
      User: `${USER}:${USER}`,
      Entrypoint: ['baton'],
      Env: ['PATH=/usr/local/bin:/usr/bin', `HOME=/${HOME}`],
      WorkingDir: `/${HOME}`,
      Labels: Object.fromEntries(labels.map(([key, value]) => [`org.opencontainers.image.${key}`, value])),
    },
    rootfs: { type: 'layers', diff_ids: layers.map(({ uncompressed }) => `sha256:${uncompressed}`) },
  })
  const mediaType = `${TYPE}.manifest.v1+json`
  const manifest = json(mediaType, {
    schemaVersion: 2,
    mediaType,
    config: config.descriptor,
    layers: layers.map(({ descriptor }) => descriptor),
  })
  const tag = `${name}:${version}`
  // containerd finds an image only by the long form of its name.
  const annotations = {
    'org.opencontainers.image.ref.name': version,
    'io.containerd.image.name': `docker.io/library/${tag}`,
  }
  const lists = {
    'oci-layout': { imageLayoutVersion: '1.0.0' },
    'index.json': {
      schemaVersion: 2,
      mediaType: `${TYPE}.index.v1+json`,
      manifests: [{ ...manifest.descriptor, platform, annotations }],
    },
    'manifest.json': [{ Config: config.entry.path, RepoTags: [tag], Layers: layers.map(({ entry }) => entry.path) }],
  }
  return [
    ...[...layers, config, manifest].map(({ entry }) => entry),
    ...Object.entries(lists).map(([path, content]) => ({ path, text: JSON.stringify(content) })),
  ]
}

async function layer(files: readonly Entry[], build: Build, owner = 0): Promise<Layer> {
  const from = join(mkdtempSync(join(build.work, 'layer-')), 'layer')
  const uncompressed = await writeTar(from, files, build, { owner })
  return { ...blob(`${TYPE}.layer.v1.tar+gzip`, readFileSync(from), { from }), uncompressed }
}

function json(mediaType: string, content: object): Blob {
  const text = JSON.stringify(content)
  return blob(mediaType, Buffer.from(text), { text })
}

function blob(mediaType: string, bytes: Buffer, content: { readonly from: string } | { readonly text: string }): Blob {
  const hash = createHash('sha256').update(bytes).digest('hex')
  return {
    descriptor: { mediaType, digest: `sha256:${hash}`, size: bytes.length },
    entry: { path: `blobs/sha256/${hash}`, ...content },
  }
}
