/** Serves the files of the console from Node. They are read at the first request, and compressed once, outside the event loop. */
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { type ConsoleFiles, type ConsolePlace, consoleAnswer, isForConsole } from '@baton/shared/insight/console-files'
import type { MiddlewareHandler } from 'hono'
import { consoleFiles } from './console-files.ts'

export function serveConsole(place: ConsolePlace): MiddlewareHandler {
  let files: Promise<ConsoleFiles> | null = null
  /** By path; only of files that exist. */
  const compressed = new Map<string, Promise<Uint8Array<ArrayBuffer>>>()
  return async ({ req }, next) => {
    if (!isForConsole(req.method, req.path, req.header('accept'))) return next()
    files ??= consoleFiles().catch((error: unknown) => {
      files = null
      throw error
    })
    const answer = consoleAnswer(await files, place, req.path)
    if (answer === null) return next()
    const { status, body } = answer
    const headers = { ...answer.headers, vary: 'accept-encoding' }
    if (!/\bgzip\b/.test(req.header('accept-encoding') ?? '')) return new Response(body, { status, headers })
    if (!compressed.has(req.path)) compressed.set(req.path, promisify(gzip)(body, { level: 9 }))
    return new Response(await compressed.get(req.path), { status, headers: { ...headers, 'content-encoding': 'gzip' } })
  }
}
