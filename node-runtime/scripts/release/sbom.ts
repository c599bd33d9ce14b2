/** A software bill of materials in CycloneDX 1.6. */
import { createHash } from 'node:crypto'
import { type Component, distinct } from '../components.ts'
import type { Build } from './files.ts'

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
    components: all.map(({ name, version, purl, cpe, license }) => ({
      'bom-ref': purl,
      type: 'library',
      name,
      version,
      purl,
      cpe,
      licenses: [{ expression: license }],
    })),
    dependencies: [{ ref: name, dependsOn: all.map(({ purl }) => purl) }],
  }
  const head = { bomFormat: 'CycloneDX', specVersion: '1.6', serialNumber: serialOf(content), version: 1 }
  return `${JSON.stringify({ ...head, ...content }, null, 2)}\n`
}

/** A UUID of version 8, so that the same content has the same number. */
function serialOf(content: object): string {
  const hash = createHash('sha256').update(JSON.stringify(content)).digest('hex')
  return hash.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, 'urn:uuid:$1-$2-8$3-8$4-$5')
}
