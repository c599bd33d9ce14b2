/** Runs a program with the web file of the client, in workerd or in a page. The program has the form of a Worker. */
import { request as forward, type IncomingMessage, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { build, type Plugin } from 'esbuild'
import { Miniflare } from 'miniflare'
import type { Page } from 'playwright-core'
import { writeClientBundles } from '../../../node-runtime/scripts/library-bundles.ts'

/** @param folder takes the files of the client */
export async function webProgram(entry: string, folder: string): Promise<string> {
  await writeClientBundles(folder)
  const web: Plugin = {
    name: 'web',
    setup: ({ onResolve }) =>
      onResolve({ filter: /client\/index\.ts$/ }, () => ({ path: join(folder, 'client-web.js') })),
  }
  const { outputFiles } = await build({
    entryPoints: [entry],
    bundle: true,
    format: 'esm',
    write: false,
    plugins: [web],
  })
  return outputFiles[0]!.text
}

/** The date is older than the option `cache` of `fetch`, and than any that turns `nodejs_compat` on. */
export function inWorkerd(program: string, config: object = {}, options: { inspectorPort?: number } = {}): Miniflare {
  const manifest = { mainModule: 'index.js', modules: { 'index.js': { type: 'esm', contents: program } } } as const
  return new Miniflare({
    host: '127.0.0.1',
    cf: false,
    telemetry: { enabled: false },
    enableDevRegistry: false,
    workers: [{ config: { name: 'program', compatibilityDate: '2024-09-23', manifest, ...config } }],
    ...options,
  })
}

/** The page's origin must serve the program as `/program.js`. */
export function postInPage(page: Page, body: string): Promise<string> {
  return page.evaluate(
    `import('/program.js').then((program) => program.default.fetch(new Response(${JSON.stringify(body)}))).then((answer) => answer.text())`,
  )
}

/** Forwards a request as a reverse proxy does. */
export function passOn(request: IncomingMessage, response: ServerResponse, url: string): void {
  const onward = forward(url, { method: request.method, headers: request.headers }, (answer) =>
    pipeline(answer, response.writeHead(answer.statusCode!, answer.headers), () => undefined),
  )
  request.pipe(onward).on('error', () => (response.headersSent ? response.destroy() : response.writeHead(502).end()))
  response.on('close', () => onward.destroy())
}
