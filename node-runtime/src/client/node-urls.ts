import { commandContext } from './command-context.ts'
import { normalizeUrl } from './node-url.ts'

/** Without `--url`, `BATON_URL` and a context, commands ask the first node of a local network. */
export const DEFAULT_URL = '127.0.0.1:7101'

/** Help of the option `--url`. */
export const URL_HELP = `API address of a node, host:port; for more nodes, repeat it or use commas (default: $BATON_URL, the context, or ${DEFAULT_URL})`

/** The addresses as they were typed. @throws BatonError BAD_REQUEST when one is not valid */
export function nodeUrls(given: readonly string[] | undefined, environment: NodeJS.ProcessEnv = process.env): string[] {
  const text =
    given === undefined || given.length === 0
      ? (environment.BATON_URL ?? (commandContext(environment).urls.join() || DEFAULT_URL))
      : given.join(',')
  const urls = text
    .split(',')
    .map((url) => url.trim())
    .filter((url) => url !== '')
  for (const url of urls) normalizeUrl(url)
  return urls
}
