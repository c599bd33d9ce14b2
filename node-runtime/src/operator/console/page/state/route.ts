/** The page that is shown: `#/cluster?name=c3`. It is in the fragment, so that every place serves one document. */
import { signal } from '@preact/signals'
import { key } from './session.ts'

export const route = signal(read())
addEventListener('hashchange', () => {
  route.value = read()
})

export function href(page: string, parameters: Record<string, string> | string[][] = {}): string {
  const query = String(new URLSearchParams(parameters))
  return `#/${page}${query && `?${query}`}`
}

/** Changes the parameters without a new entry in the history. */
export function setParameters(parameters: Record<string, string> | string[][]): void {
  history.replaceState(null, '', href(route.value.page, parameters))
  route.value = read()
}

/** Takes the key of `baton console` out of the address, so that a copied link or a printout does not have it. */
function read(): { readonly page: string; readonly parameters: URLSearchParams } {
  if (location.hash.startsWith('#key=')) {
    key.value = location.hash.slice('#key='.length)
    history.replaceState(null, '', '#/')
  }
  const [, page, query] = /^#\/([^?]*)(.*)$/.exec(location.hash) ?? []
  return { page: page || 'now', parameters: new URLSearchParams(query) }
}
