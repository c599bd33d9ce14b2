/** The software of others that a package of Baton contains, and its license texts. */
import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'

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
  /** Of a component that no lockfile has. */
  readonly sha256?: string
  /** What its makers have compiled into it. Its own text has their licenses. */
  readonly contains?: readonly Named[]
}

export type Named = Omit<Component, 'text'>

export function sha256Of(file: string): string {
  return hash('sha256', readFileSync(file))
}

const LICENCE_FILE = /licen[cs]e|^(copying|copyright|notice|third.?party)/i
const CODE_FILE = /\.([cm]?[jt]s|json|map|rs|h)$/

const textOf = (...path: string[]) => readFileSync(join(...path), 'utf8').trim()
const apache = () => textOf(ROOT, 'LICENSE')

export function standardText(license: 'MIT' | 'ISC' | 'MPL-2.0', holder: string): string {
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

/** @throws Error if the package names no license, or has no text of it */
export function npmComponent(folder: string): Component {
  const manifest = JSON.parse(textOf(folder, 'package.json')) as Record<'name' | 'version' | 'license', string>
  const { name, version, license } = manifest
  if (typeof license !== 'string') throw new Error(`${name} names no license in its package.json`)
  const text = licenceFiles(folder, () => MISSING_TEXTS[name]?.(folder))
  if (!text) throw new Error(`${name} has no license file: add its text to node-runtime/scripts/components.ts`)
  return { name, version, purl: npmPurl(name, version), license, text }
}

export function npmPurl(name: string, version: string): string {
  return `pkg:npm/${name.replace('@', '%40')}@${version}`
}

/** A scanner knows an npm package by its manifest, and cannot look into a bundle. */
export function manifestsOf(components: readonly Component[]): { readonly path: string; readonly text: string }[] {
  return distinct(components).map(({ name, version, license }) => ({
    path: `bundled/${name.replace('/', '+')}@${version}/package.json`,
    text: `${JSON.stringify({ name, version, license })}\n`,
  }))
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

/**
 * The package's own texts, then those in its subfolders, which belong to code that its makers have copied. Empty if it has no text of its own.
 * @param instead for a package that is published without one
 */
export function licenceFiles(folder: string, instead?: () => string | undefined): string {
  const paths = readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && LICENCE_FILE.test(entry.name) && !CODE_FILE.test(entry.name))
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)).replaceAll('\\', '/'))
    .filter((path) => !path.includes('node_modules/'))
    .sort()
  const own = paths.flatMap((path) => (path.includes('/') ? [] : textOf(folder, path))).join('\n\n') || instead?.()
  const copied = paths.flatMap((path) => (path.includes('/') ? `---- ${path} ----\n\n${textOf(folder, path)}` : []))
  return own ? [own, ...copied].join('\n\n') : ''
}

/** Each once, in an order that does not depend on the locale. */
export function distinct<One extends Named>(components: readonly One[]): One[] {
  return [...new Map(components.map((one) => [one.purl, one])).values()].sort((a, b) => (a.purl < b.purl ? -1 : 1))
}

export function licenceTexts(components: readonly Component[]): string {
  return distinct(components)
    .map(({ name, version, license, text }) => `==== ${name} ${version} (${license}) ====\n\n${text}\n`)
    .join('\n')
}
