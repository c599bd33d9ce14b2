/** What the makers of miniflare and of Node have built into them. miniflare has the code of its packages, but not their licenses. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Component, type Named, npmPurl } from '../components.ts'
import { filesIn } from './files.ts'
import { ReleaseError } from './run.ts'

const ROOT = join(import.meta.dirname, '../../..')
/** As `licenceTexts` writes it. Each heading names the version from which its text was taken. */
const TEXTS = 'node-runtime/scripts/licences/in-miniflare.txt'
const SECTION = /^==== (\S+) (\S+) \((.+)\) ====\n((?:(?!==== ).*\n)*)/gm
/** Its bundler has left the path of each source in a comment. */
const SOURCE = /^\s*\/\/ \S*\/\.pnpm\/(@?[^@/]+)@([^_/]+)/gm

/** @throws ReleaseError if a package has no license text */
export function inlinedInMiniflare(folder = join(ROOT, 'node_modules/miniflare')): Component[] {
  const sections = [...readFileSync(join(ROOT, TEXTS), 'utf8').matchAll(SECTION)]
  const specs = filesIn(join(folder, 'dist/src'))
    .filter(({ path }) => path.endsWith('.js'))
    .flatMap(({ from }) => [...readFileSync(from, 'utf8').matchAll(SOURCE)])
    .map(([, name, version]) => `${name!.replace('+', '/')} ${version}`)
  if (specs.length === 0) throw new ReleaseError('this miniflare does not say which packages are bundled in it')
  return [...new Set(specs)].map((spec) => {
    const [name, version] = spec.split(' ') as [string, string]
    const ofName = sections.filter((section) => section[1] === name)
    const [, , , license, text] = ofName.find((section) => section[2] === version) ?? ofName.at(-1) ?? []
    if (license === undefined || text === undefined)
      throw new ReleaseError(`miniflare contains ${spec}: add the text of its license to ${TEXTS}`)
    return { name, version, purl: npmPurl(name, version), license, text: text.trim() }
  })
}

/** By the keys of `process.versions`. `cpe` is the vendor and the product; a library without it may be known by its npm package. */
const IN_NODE: Readonly<Record<string, { license: string; name?: string; cpe?: string; isOfNpm?: true }>> = {
  acorn: { license: 'MIT', isOfNpm: true },
  ada: { license: 'MIT' },
  amaro: { license: 'MIT AND Apache-2.0', isOfNpm: true },
  ares: { license: 'MIT', name: 'c-ares', cpe: 'c-ares:c-ares' },
  brotli: { license: 'MIT', cpe: 'google:brotli' },
  icu: { license: 'Unicode-3.0', cpe: 'icu-project:international_components_for_unicode' },
  libffi: { license: 'MIT', cpe: 'libffi_project:libffi' },
  lief: { license: 'Apache-2.0', cpe: 'lief-project:lief' },
  llhttp: { license: 'MIT', cpe: 'llhttp:llhttp' },
  merve: { license: 'MIT' },
  nbytes: { license: 'MIT' },
  ncrypto: { license: 'MIT' },
  nghttp2: { license: 'MIT', cpe: 'nghttp2:nghttp2' },
  openssl: { license: 'Apache-2.0', cpe: 'openssl:openssl' },
  simdjson: { license: 'Apache-2.0' },
  simdutf: { license: 'MIT' },
  sqlite: { license: 'blessing', cpe: 'sqlite:sqlite' },
  undici: { license: 'MIT', isOfNpm: true },
  uv: { license: 'MIT', name: 'libuv', cpe: 'libuv:libuv' },
  uvwasi: { license: 'MIT' },
  v8: { license: 'BSD-3-Clause', cpe: 'google:v8' },
  zlib: { license: 'Zlib', cpe: 'zlib:zlib' },
  zstd: { license: 'BSD-3-Clause', cpe: 'facebook:zstandard' },
}
/** Node itself, the numbers of its interfaces, and the data of ICU. */
const NO_LIBRARIES = ['node', 'modules', 'napi', 'cldr', 'tz', 'unicode']

/** A release is built by the Node that it contains. @throws ReleaseError for a library whose license is not known */
export function inlinedInNode(versions: NodeJS.Dict<string> = process.versions): Named[] {
  return Object.entries(versions).flatMap(([key, version]) => {
    if (!version || NO_LIBRARIES.includes(key)) return []
    if (IN_NODE[key] === undefined)
      throw new ReleaseError(`Node contains ${key} ${version}: add it to node-runtime/scripts/release/inlined.ts`)
    const { license, name = key, cpe, isOfNpm } = IN_NODE[key]
    const purl = isOfNpm ? npmPurl(name, version) : `pkg:generic/${name}@${version}`
    // Vulnerability databases know V8 and zlib without the suffix of a fork.
    return {
      name,
      version,
      purl,
      license,
      ...(cpe && { cpe: `cpe:2.3:a:${cpe}:${version.split('-')[0]}:*:*:*:*:*:*:*` }),
    }
  })
}
