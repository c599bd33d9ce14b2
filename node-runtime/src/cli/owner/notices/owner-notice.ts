/** Permanent notices of an owner to all nodes (ID1, ID8, MJ1): signed, then sent, written to a file, or both. */

import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { Notice } from '@baton/shared/trust/notices'
import { nullFor } from '../../../client/proof-source.ts'
import { writeNewFile } from '../../../platform/files/write-files.ts'
import { print, printJson } from '../../../platform/program/command-io.ts'
import { IdentityClient, type ListedNodes } from '../../../setup/identity/identity-client.ts'
import { ownerSigner, signAsOwner } from '../../../setup/identity/owner-signer.ts'
import type { NoticeOptions } from '../commands.ts'
import { type ReaderOptions, registryReader } from '../own-cluster.ts'
import { withSource } from '../policy/source.ts'

type Said = Exclude<Notice, { readonly kind: 'ownerRotation' }>

/** Runs before any request or signature. @throws BatonError BAD_REQUEST */
export function checkNoticeOptions({ authorityUrl, url, out, reason }: NoticeOptions): void {
  if (authorityUrl === undefined && url === undefined && out === undefined) {
    throw new BatonError('BAD_REQUEST', 'give --authority-url to send the notice, or --out to write it to a file', {
      remedy:
        'a notice is permanent, so BATON_AUTHORITY_URL alone does not send it. Without a control plane, give the address of a node as --url',
    })
  }
  checkReason(reason)
}

/** @throws BatonError BAD_REQUEST */
export function checkReason(reason: string): void {
  if (reason.length > LIMITS.operatorTextCharacters) {
    throw new BatonError('BAD_REQUEST', `--reason is longer than ${LIMITS.operatorTextCharacters} characters`)
  }
}

/** Null without a control plane, or without the right to ask it: the list only describes what a notice ends. */
export async function nodesAt(
  options: ReaderOptions & { readonly authorityUrl?: string },
  genesis: Genesis,
  cluster: ClusterId,
): Promise<ListedNodes | null> {
  if (options.authorityUrl === undefined) return null
  return registryReader(options.authorityUrl, genesis, options).allNodes(cluster).catch(nullFor('UNAUTHENTICATED'))
}

/**
 * @param name of the notice, for the printed message
 * @param listed RG14: the address may lead to a spare, to which no node is connected
 */
export async function sayAsOwner(
  genesis: Genesis,
  { kind, payload }: Said,
  name: string,
  options: NoticeOptions,
  listed: ListedNodes | null = null,
): Promise<void> {
  const { authorityUrl, url, out, json } = options
  const statement = await signAsOwner(genesis, kind, payload, await ownerSigner(options), options.ownerChanges)
  const file = out === undefined ? null : resolve(out)
  if (file !== null) writeNewFile(file, statement)
  const sent = authorityUrl !== undefined || url !== undefined
  if (authorityUrl !== undefined) await new IdentityClient(authorityUrl, genesis.network).notice(statement)
  if (url !== undefined) await withSource(genesis, { url }, (node) => node.notice(statement))
  const nodes = listed?.nodes.filter(({ revoked }) => !revoked)
  const reached = nodes?.filter(({ session }) => session === 'open').length
  if (json) printJson({ ...payload, sent, file, reached })
  else {
    const done = [...(sent ? ['sent'] : []), ...(file === null ? [] : [`written to ${file}`])]
    print(`${name} ${done.join(' and ')}`)
    if (nodes !== undefined)
      print(
        `The control plane has a session with ${reached} of its ${nodes.length} nodes. These get it now, and other nodes when they next reach it.`,
      )
  }
}
