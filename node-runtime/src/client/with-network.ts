/** The client of a command: addresses and credentials from `--url`, the environment or the context. */

import { apiCredentials } from './api-credentials.ts'
import { BatonClient, type BatonClientOptions } from './baton-client.ts'
import { nodeUrls } from './node-urls.ts'
import { STALE_READS } from './stale-reads.ts'

type NetworkOptions = Omit<BatonClientOptions, 'urls'> & { readonly url: readonly string[] | undefined }

/** Runs `work` with a client, and closes the client. @throws BatonError BAD_REQUEST for an address that is not valid */
export async function withNetwork<Result>(
  { url, ...options }: NetworkOptions,
  work: (client: BatonClient) => Promise<Result>,
): Promise<Result> {
  const client = new BatonClient({ ...apiCredentials(), ...STALE_READS, ...options, urls: nodeUrls(url) })
  try {
    return await work(client)
  } finally {
    await client.close()
  }
}
