/** The software of others that a package of Baton contains, and its license texts. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')

export interface Component {
  readonly name: string
  readonly version: string
  /** The package URL, by which scanners know it. */
  readonly purl: string
  /** For software that vulnerability databases do not know by its package URL. */
  readonly cpe?: string
  /** An SPDX expression. */
  readonly license: string
  readonly text: string
  /** `name@version` of the npm packages that its makers have bundled into it. */
  readonly inlined?: readonly string[]
}

const textOf = (...path: string[]) => readFileSync(join(...path), 'utf8').trim()
const apache = () => textOf(ROOT, 'LICENSE')

export function standardText(license: 'MIT' | 'ISC', holder: string): string {
  return `Copyright (c) ${holder}\n\n${textOf(import.meta.dirname, `licences/${license}.txt`)}`
}

/** These packages are published without a license file. */
const MISSING_TEXTS: Readonly<Record<string, (folder: string) => string>> = {
  '@bufbuild/protobuf': (folder) => {
    const google = /^(\/\/.*\n)+/.exec(textOf(folder, 'dist/esm/wire/varint.js'))![0].replace(/^\/\/ ?/gm, '')
    return `Copyright Buf Technologies, Inc.\n\n${apache()}\n\n${google.trim()}`
  },
  '@hono/zod-openapi': () => standardText('MIT', 'Yusuke Wada'),
  '@hono/zod-validator': () => standardText('MIT', 'Yusuke Wada'),
  miniflare: () => standardText('MIT', 'Cloudflare, Inc.'),
  workerd: apache,
  '@cloudflare/workerd-linux-64': apache,
  '@cloudflare/workerd-linux-arm64': apache,
}

/** The npm packages that have code in these bundles. @param bundles the inputs of each, by their paths from the root of the checkout */
export function bundledComponents(bundles: readonly Readonly<Record<string, unknown>>[]): Component[] {
  const folders = bundles
    .flatMap((inputs) => Object.keys(inputs))
    .flatMap((input) => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(input)?.[1] ?? [])
  return [...new Set(folders)].map((folder) => npmComponent(join(ROOT, folder)))
}

/** @throws Error if the package has no license text */
export function npmComponent(folder: string): Component {
  const manifest = JSON.parse(textOf(folder, 'package.json')) as Record<'name' | 'version' | 'license', string>
  const { name, version, license } = manifest
  const text = licenceFiles(folder) || MISSING_TEXTS[name]?.(folder)
  if (!text) throw new Error(`${name} has no license file: add its text to node-runtime/scripts/components.ts`)
  return { name, version, purl: npmPurl(name, version), license, text }
}

export function npmPurl(name: string, version: string): string {
  return `pkg:npm/${name.replace('@', '%40')}@${version}`
}

export function crateComponent(folder: string): Component {
  const manifest = textOf(folder, 'Cargo.toml')
  const field = (key: string) => new RegExp(`^${key} = "(.+)"$`, 'm').exec(manifest)![1]!
  const [name, version, text] = [field('name'), field('version'), licenceFiles(folder)]
  if (text === '') throw new Error(`the crate ${name} has no license file`)
  return {
    name,
    version,
    purl: `pkg:cargo/${name}@${version}`,
    license: field('license').replaceAll('/', ' OR '),
    text,
  }
}

/** Empty if the folder has none. */
export function licenceFiles(folder: string): string {
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(licen[cs]e|copying|notice)/i.test(entry.name))
    .map(({ name }) => name)
    .sort()
    .map((name) => textOf(folder, name))
    .join('\n\n')
}

/** Each once, in an order that does not depend on the locale. */
export function distinct(components: readonly Component[]): Component[] {
  return [...new Map(components.map((one) => [one.purl, one])).values()].sort((a, b) => (a.purl < b.purl ? -1 : 1))
}

export function licenceTexts(components: readonly Component[]): string {
  return distinct(components)
    .map(({ name, version, license, text }) => `==== ${name} ${version} (${license}) ====\n\n${text}\n`)
    .join('\n')
}
