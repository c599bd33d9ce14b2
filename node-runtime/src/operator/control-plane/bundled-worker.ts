/** The Worker as one JavaScript file: part of the published package, and made on demand in a checkout. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Plugin } from 'esbuild'
import { consoleFiles } from '../../api/console-files.ts'

const IS_CHECKOUT = import.meta.filename.endsWith('.ts')

/** Puts the built console into the Worker, as the alias in wrangler.toml does. */
export const withConsole: Plugin = {
  name: 'with-console',
  setup({ onLoad }) {
    onLoad({ filter: /no-console-files\.ts$/ }, async () => ({
      loader: 'json',
      contents: JSON.stringify({ files: await consoleFiles() }),
    }))
  },
}

/** Text of the bundled Worker. */
export async function bundledWorker(): Promise<string> {
  return IS_CHECKOUT ? await bundle() : readFileSync(join(import.meta.dirname, 'authentication-node.js'), 'utf8')
}

async function bundle(): Promise<string> {
  const { build } = await import('esbuild')
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL('../../../../worker/src/packaged.ts', import.meta.url))],
    write: false,
    bundle: true,
    format: 'esm',
    platform: 'neutral',
    target: 'es2024',
    mainFields: ['module', 'main'],
    conditions: ['workerd', 'worker', 'import'],
    external: ['cloudflare:*', 'node:*'],
    logLevel: 'error',
    plugins: [withConsole],
  })
  return outputFiles[0]!.text
}
