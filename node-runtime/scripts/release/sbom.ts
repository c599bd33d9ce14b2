/** A software bill of materials in CycloneDX 1.6. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import lock from '../../../package-lock.json' with { type: 'json' }
import { CRATE } from '../build-verifier.ts'
import { type Component, distinct, type Named, npmPurl } from '../components.ts'
import type { Build } from './files.ts'

const LOCKED = lockedHashes()

export function sbom(name: string, components: readonly Component[], { version, commit, time }: Build): string {
  const all = distinct(components)
  const content = {
    metadata: {
      timestamp: new Date(time * 1_000).toISOString(),
      component: {
        'bom-ref': name,
        type: 'application',
        name,
        version,
        licenses: [{ expression: 'Apache-2.0' }],
        properties: [{ name: 'baton:commit', value: commit }],
      },
    },
    // One flat list, because scanners do not look into components.
    components: distinct([...all.flatMap(({ contains = [] }) => contains), ...all]).map(entryOf),
    dependencies: [
      { ref: name, dependsOn: all.map(({ purl }) => purl) },
      ...all.flatMap(({ purl, contains }) =>
        contains ? { ref: purl, dependsOn: contains.map((one) => one.purl) } : [],
      ),
    ],
  }
  const head = { bomFormat: 'CycloneDX', specVersion: '1.6', serialNumber: serialOf(content), version: 1 }
  return `${JSON.stringify({ ...head, ...content }, null, 2)}\n`
}

function entryOf({ name, version, purl, cpe, license, sha256 }: Named): object {
  const hash = sha256 === undefined ? LOCKED.get(purl) : { alg: 'SHA-256', content: sha256 }
  const licenses = [{ expression: license }]
  return { 'bom-ref': purl, type: 'library', name, version, purl, cpe, hashes: hash && [hash], licenses }
}

/** Of each npm package and crate as its registry serves it, by package URL. */
function lockedHashes(): Map<string, object> {
  const hashes = new Map<string, object>()
  for (const [path, entry] of Object.entries<{ name?: string; version?: string; integrity?: string; link?: boolean }>(
    lock.packages,
  )) {
    if (!entry.integrity?.startsWith('sha512-')) continue
    const content = Buffer.from(entry.integrity.slice('sha512-'.length), 'base64').toString('hex')
    hashes.set(npmPurl(entry.name ?? path.split('node_modules/').at(-1)!, entry.version!), { alg: 'SHA-512', content })
  }
  const crates = readFileSync(join(CRATE, 'Cargo.lock'), 'utf8')
  for (const [, name, version, content] of crates.matchAll(/^name = "(.+)"\nversion = "(.+)"\n.*\nchecksum = "(.+)"/gm))
    hashes.set(`pkg:cargo/${name}@${version}`, { alg: 'SHA-256', content })
  return hashes
}

/** A UUID of version 8, so that the same content has the same number. */
function serialOf(content: object): string {
  const hash = createHash('sha256').update(JSON.stringify(content)).digest('hex')
  return hash.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, 'urn:uuid:$1-$2-8$3-8$4-$5')
}
