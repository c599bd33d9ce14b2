/** The client of a command: addresses and credentials from `--url`, the environment or the context. */
import { apiCredentials } from './api-credentials.ts'
import { BatonClient, type BatonClientOptions } from './baton-client.ts'
import { nodeUrls } from './node-urls.ts'

type NetworkOptions = Omit<BatonClientOptions, 'urls'> & { readonly url: readonly string[] | undefined }

/** Runs `work` with a client, and closes the client. @throws BatonError BAD_REQUEST for an address that is not valid */
export async function withNetwork<Result>(
  { url, ...options }: NetworkOptions,
  work: (client: BatonClient) => Promise<Result>,
): Promise<Result> {
  const client = new BatonClient({ ...apiCredentials(), onStale: staleWarning(), ...options, urls: nodeUrls(url) })
  try {
    return await work(client)
  } finally {
    await client.close()
  }
}

const STALE_TEXTS: Readonly<Record<string, string>> = {
  behind: 'lacks blocks that other members have decided',
  'cut-off': 'is cut off, or the chain has stalled',
  'other-chain': 'has blocks or results that the network has not',
  'former-member': 'belongs to a former member, and gets no more blocks',
}

/** API25: warns once. */
export function staleWarning(): NonNullable<BatonClientOptions['onStale']> {
  let hasWarned = false
  return ({ url, stale }) => {
    if (hasWarned) return
    hasWarned = true
    const why = Object.hasOwn(STALE_TEXTS, stale) ? STALE_TEXTS[stale] : `may have a stale state (${stale})`
    const warning = `the answer may be old: ${url} ${why}`
    process.stderr.write(
      `${process.argv.includes('--json') ? JSON.stringify({ warning, stale }) : `warning: ${warning}`}\n`,
    )
  }
}
