/** How the files of the console are served. The control plane, the nodes and `baton console` answer alike. */

/** Texts by file name. Every name but `index.html` has a hash of the content. */
export type ConsoleFiles = Readonly<Record<string, string>>

/** `local`: `baton console` and the demo. */
export type ConsolePlace = 'control-plane' | 'node' | 'local'

export interface ConsoleAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join('; ')

const TYPES = { html: 'text/html', js: 'text/javascript', css: 'text/css', svg: 'image/svg+xml' }
const PATH = /^\/console(?:\/([\w-]+\.(html|js|css|svg))?)?$/

/** A browser that asks for `/` is led to the console. Other programs get the error of the API, which lists its routes. */
export function isForConsole(method: string | undefined, path: string, accept: string | undefined): boolean {
  if (method !== 'GET' && method !== 'HEAD') return false
  return PATH.test(path) || (path === '/' && accept?.includes('text/html') === true)
}

/** For a request that `isForConsole`. Null: there is no such file. */
export function consoleAnswer(files: ConsoleFiles, place: ConsolePlace, path: string): ConsoleAnswer | null {
  // Relative, like every address in the page: a proxy may serve it under a path.
  if (!path.startsWith('/console/')) return { status: 302, headers: { location: 'console/' }, body: '' }
  const [, name = 'index.html', type = 'html'] = PATH.exec(path) ?? []
  const text = files[name]
  if (text === undefined) return null
  const headers = {
    'content-type': `${TYPES[type as keyof typeof TYPES]}; charset=utf-8`,
    'cache-control': type === 'html' ? 'no-cache' : 'max-age=31536000, immutable',
    'content-security-policy': POLICY,
    'cross-origin-resource-policy': 'same-origin',
    'referrer-policy': 'same-origin',
    'x-content-type-options': 'nosniff',
  }
  return { status: 200, headers, body: type === 'html' ? text.replace('{place}', place) : text }
}
