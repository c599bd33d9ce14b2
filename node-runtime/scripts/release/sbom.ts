/** A software bill of materials in CycloneDX 1.6. */
import { createHash } from 'node:crypto'
import { type Component, distinct, npmPurl } from '../components.ts'
import type { Build } from './files.ts'

export function sbom(name: string, components: readonly Component[], { version, commit, time }: Build): string {
  const all = distinct(components)
  const own = new Set(all.map(({ purl }) => purl))
  const inlinedIn = ({ inlined = [] }: Component) =>
    inlined.map((spec) => {
      const [, name, version] = /^(.+)@(.+)$/.exec(spec) as unknown as [string, string, string]
      return { name, version, purl: npmPurl(name, version) }
    })
  const inlined = all.flatMap(inlinedIn).filter(({ purl }) => !own.has(purl))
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
    components: [
      ...all.map(({ name, version, purl, cpe, license }) => ({
        name,
        version,
        purl,
        cpe,
        licenses: [{ expression: license }],
      })),
      ...inlined,
    ].map((one) => ({ 'bom-ref': one.purl, type: 'library', ...one })),
    dependencies: [
      { ref: name, dependsOn: [...own] },
      ...all
        .filter((one) => one.inlined !== undefined)
        .map((one) => ({ ref: one.purl, dependsOn: inlinedIn(one).map(({ purl }) => purl) })),
    ],
  }
  const head = { bomFormat: 'CycloneDX', specVersion: '1.6', serialNumber: serialOf(content), version: 1 }
  return `${JSON.stringify({ ...head, ...content }, null, 2)}\n`
}

/** A UUID of version 8, so that the same content has the same number. */
function serialOf(content: object): string {
  const hash = createHash('sha256').update(JSON.stringify(content)).digest('hex')
  return hash.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, 'urn:uuid:$1-$2-8$3-8$4-$5')
}
