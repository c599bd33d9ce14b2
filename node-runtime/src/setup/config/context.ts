/** ID13: a *context* is the one file that gives an operator or a program access to a network: addresses, genesis, trust and tokens. */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import { parseJson } from '@baton/shared/base/json-text'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { clusterOf, parseGenesis } from '@baton/shared/formats/genesis/schema'
import type { Trust } from '@baton/shared/trust/authority-keys'
import * as z from 'zod'

export const CONTEXT_FORMAT = 'baton-context/1'

const token = z.string().regex(/^[\x21-\x7e]+$/, 'must be printable ASCII, without spaces')

export const clusterAccess = z.object({
  cluster: z.string(),
  urls: z.array(z.string()),
  ownerKeys: z.array(z.object({ key: z.string(), until: z.number().optional() })),
  apiToken: token.optional(),
})

const contextSchema = z.object({
  format: z.literal(CONTEXT_FORMAT),
  authorityUrl: z.string().optional(),
  /** PEM, for nodes with certificates of the member's own. */
  ca: z.string().optional(),
  clusters: z.array(
    clusterAccess.extend({
      /** A revocation of this id ends the tokens. */
      tokenId: z.string().optional(),
      operatorToken: token.optional(),
      /** MJ1: that token is for its nodes only. Genesis does not say this of a member that has joined later. */
      isOwnArbiter: z.boolean().optional(),
      /** In the context of a node, which has no operator token. */
      registryToken: token.optional(),
    }),
  ),
  genesis: z.unknown(),
})

export interface Context extends Omit<z.infer<typeof contextSchema>, 'format' | 'genesis'> {
  readonly genesis: Genesis
}

export function ownArbiterIn(trust: Trust, cluster: ClusterId): { readonly isOwnArbiter?: true } {
  return clusterOf(trust, cluster)?.arbiter === undefined ? {} : { isOwnArbiter: true }
}

export function contextText({ genesis, ...context }: Context): string {
  return `${JSON.stringify({ format: CONTEXT_FORMAT, ...context, genesis }, null, 2)}\n`
}

/** @param name of the file @throws BatonError CONFIG_INVALID */
export function parseContext(text: string, name: string): Context {
  const read = parseJson(contextSchema, text, 'CONFIG_INVALID', 'it')
  if (!read.ok) throw noContext(name, text.trimStart().startsWith('{') ? read.why : 'it is not JSON')
  const genesis = parseGenesis(JSON.stringify(read.value.genesis ?? null))
  if (!genesis.ok) throw noContext(name, `its genesis is not valid: ${genesis.why}`)
  const { format: _, ...context } = read.value
  return { ...context, genesis: genesis.value }
}

/** Several contexts of one network as one. @throws BatonError CONFIG_INVALID */
export function mergeContexts([first, ...others]: readonly [Context, ...Context[]]): Context {
  const all = [first, ...others]
  if (others.some(({ genesis }) => JSON.stringify(genesis) !== JSON.stringify(first.genesis))) {
    throw new BatonError('CONFIG_INVALID', 'the contexts are for different networks', {
      remedy: 'name only the files of one network in BATON_CONTEXT',
    })
  }
  return {
    genesis: first.genesis,
    authorityUrl: all.find(({ authorityUrl }) => authorityUrl !== undefined)?.authorityUrl,
    ca: all.flatMap(({ ca }) => ca ?? []).join('\n') || undefined,
    clusters: all.flatMap(({ clusters }) => clusters),
  }
}

function noContext(name: string, why: string): BatonError {
  return new BatonError('CONFIG_INVALID', `${name} is not a context: ${why}`, {
    why: 'the file is not one that Baton has written as a context',
    remedy:
      'name access/context.json of `baton network init`, or the file NAME.context.json of `baton operator create`',
  })
}
