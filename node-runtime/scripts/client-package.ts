/** `@baton/client`: the client library alone, without dependencies. `npm run pack:client [-- FOLDER]` packs it. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import manifest from '../package.json' with { type: 'json' }
import { LICENCES_FILE, ROOT } from './bundle.ts'
import { bundleTypes } from './bundle-types.ts'
import { bundledComponents, type Component, licenceTexts } from './components.ts'
import { CLIENT_ENTRY, writeClientBundles } from './library-bundles.ts'

const DESCRIPTION = 'The client library of Baton, for Node 26, Cloudflare Workers and browsers.'

/** @returns the packages that are bundled in it */
export async function writeClientPackage(folder: string): Promise<Component[]> {
  const { version, license, type, engines, exports } = manifest
  const components = bundledComponents(await writeClientBundles(join(folder, 'dist')))
  bundleTypes([CLIENT_ENTRY], join(folder, 'dist/types'))
  const entries = { '.': exports['./client'], './did': exports['./did'], './package.json': './package.json' }
  const own = {
    name: '@baton/client',
    version,
    description: DESCRIPTION,
    license,
    type,
    engines,
    sideEffects: false,
    exports: entries,
  }
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(own, null, 2)}\n`)
  writeFileSync(
    join(folder, 'README.md'),
    `# @baton/client\n\n${DESCRIPTION}\nIt is the same library as \`@baton/node/client\`. That package has the manual, in \`docs/ledger/client.md\`.\n`,
  )
  writeFileSync(join(folder, 'dist', LICENCES_FILE), licenceTexts(components))
  copyFileSync(join(ROOT, 'LICENSE'), join(folder, 'LICENSE'))
  return components
}

if (import.meta.main) {
  const folder = mkdtempSync(join(tmpdir(), 'baton-client-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  await writeClientPackage(folder)
  const out = resolve(process.env.INIT_CWD ?? '.', process.argv[2] ?? '.')
  execFileSync('npm', ['pack', folder, '--loglevel', 'warn', '--pack-destination', out], {
    cwd: folder,
    stdio: 'inherit',
  })
}
