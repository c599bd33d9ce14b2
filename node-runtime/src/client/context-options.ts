/** ID13: the options of a client, from a context. */
import { wrongField } from '../platform/text/check-input.ts'
import { type Context, parseContext } from '../setup/config/context.ts'
import type { BatonClientOptions } from './baton-client.ts'

export type ContextOptions = Pick<BatonClientOptions, 'authorityUrl' | 'tls'> &
  Required<Pick<BatonClientOptions, 'urls' | 'genesis' | 'clusters'>>

/** The options for `new BatonClient` from the text of a context. @throws BatonError CONFIG_INVALID */
export function readContext(text: string): ContextOptions {
  if (typeof text !== 'string') throw wrongField('text', "must be text: read the file with 'utf8'")
  return optionsOf(parseContext(text.replace(/^\uFEFF/, ''), 'the text'))
}

/** @internal The tokens of operators stay out, because a client does not need them. */
export function optionsOf({ genesis, authorityUrl, ca, clusters }: Context): ContextOptions {
  return {
    urls: [...new Set(clusters.flatMap(({ urls }) => urls))],
    genesis,
    clusters: clusters.map(({ cluster, urls, ownerKeys, apiToken }) => ({ cluster, urls, ownerKeys, apiToken })),
    ...(authorityUrl !== undefined && { authorityUrl }),
    ...(ca !== undefined && { tls: { ca } }),
  }
}
