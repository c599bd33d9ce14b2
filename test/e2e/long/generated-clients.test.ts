/** The clients that OpenAPI Generator makes from the documents of a node and of the control plane compile. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { LIBRARY, MAVEN_MS, maven, QUICK_JVM, ROOT, run } from '../../support/java/maven.ts'

const GENERATOR = 'org.openapitools:openapi-generator-cli:7.27.0'
const folder = mkdtempSync(join(tmpdir(), 'baton-generated-'))

beforeAll(async () => {
  await maven(
    LIBRARY,
    'dependency:copy',
    `-Dartifact=${GENERATOR}`,
    `-DoutputDirectory=${folder}`,
    '-Dmdep.stripVersion',
  )
  const network = await E2eNetwork.start({ clusters: [1] })
  try {
    const origins = { node: `http://${network.files.nodes[0]!.apiAddress}`, 'control-plane': network.authorityUrl }
    for (const [name, origin] of Object.entries(origins)) {
      writeFileSync(join(folder, `${name}.json`), await (await fetch(`${origin}/openapi.json`)).text())
    }
  } finally {
    await network.stop()
  }
}, MAVEN_MS)
afterAll(() => rmSync(folder, { recursive: true }))

describe.each(['node', 'control-plane'])('%s', (name) => {
  async function generated(generator: string, ...options: readonly string[]): Promise<string> {
    const out = mkdtempSync(join(folder, `${name}-${generator}-`))
    const words = [
      'generate',
      '-i',
      `${name}.json`,
      '-g',
      generator,
      '-o',
      out,
      '--global-property',
      'apiTests=false,modelTests=false,apiDocs=false,modelDocs=false',
    ]
    await run(folder, 'java', ...QUICK_JVM, '-jar', 'openapi-generator-cli.jar', ...words, ...options)
    return out
  }

  test.each(['okhttp-gson', 'native'])(
    '[API18] the Java client with the library %s compiles',
    async (library) => {
      expect(await maven(await generated('java', '--library', library), 'compile')).toMatch(
        /Compiling \d{2,} source files/,
      )
    },
    MAVEN_MS,
  )

  test(
    '[API18] the TypeScript client compiles',
    async () => {
      const out = await generated('typescript-fetch')
      expect(readdirSync(join(out, 'models')).length).toBeGreaterThan(10)
      await run(
        out,
        join(ROOT, 'node_modules/.bin/tsc'),
        '--noEmit',
        '--strict',
        '--target',
        'es2022',
        '--module',
        'preserve',
        'index.ts',
      )
    },
    MAVEN_MS,
  )
})
