import { actionsOf, type TransactionPart } from '@baton/shared/core/ledger/types'
import { BatonError } from '@baton/shared/errors'
import { BatonClient } from '../../client/baton-client.ts'
import type { ShownBlock } from '../../client/block-range.ts'
import { print, printJson } from '../../program/command-io.ts'
import { apiCredentials } from '../api-credentials.ts'
import { nodeUrls } from '../node-urls.ts'
import { READ_RETRY_MS, type ReadOptions } from './query.ts'

/** @throws BatonError BAD_REQUEST, UNREACHABLE, NOT_FOUND */
export async function block(height: string, { url, json }: ReadOptions): Promise<void> {
  if (height !== 'latest' && !/^[1-9]\d{0,14}$/.test(height)) {
    throw new BatonError('BAD_REQUEST', `"${height}" is not a height: give a whole number from 1, or latest`)
  }
  const client = new BatonClient({ ...apiCredentials(), urls: nodeUrls(url), retryForMs: READ_RETRY_MS })
  try {
    const answer = (await client.block(height === 'latest' ? height : Number(height))) as Answer
    if (json) printJson(answer)
    else print(format(answer))
  } finally {
    await client.close()
  }
}

/** Nodes of earlier versions do not say who was missing, nor what the transactions did. */
type Answer = Omit<ShownBlock, 'votes' | 'executed'> &
  Partial<ShownBlock> & { readonly transactions: readonly string[] }

const LISTED_MAX = 20

function format({ height, hash, header, result, transactions, certificate, votes, executed = [] }: Answer): string {
  const signed = votes?.filter((vote) => vote.signed) ?? certificate.votes.map((vote) => ({ ...vote, node: null }))
  const missing = votes?.filter((vote) => !vote.signed) ?? []
  return [
    `block         ${height}`,
    `hash          ${hash}`,
    `previous      ${header.previous}`,
    `time          ${new Date(header.time).toISOString()}`,
    `proposer      ${header.proposer}, round ${certificate.round}`,
    `votes         ${signed.map(({ cluster, node, epoch }) => `${node ?? cluster} (epoch ${epoch})`).join(', ')}`,
    ...(missing.length === 0
      ? []
      : [`missing       ${missing.map(({ cluster, node }) => node ?? cluster).join(', ')}`]),
    `transactions  ${transactions.length}`,
    `result        ${result}`,
    ...executed.slice(0, LISTED_MAX).map(lineOf),
    ...(executed.length > LISTED_MAX ? [`  … ${executed.length - LISTED_MAX} more: use --json`] : []),
  ].join('\n')
}

function lineOf({ id, transaction, receipt }: ShownBlock['executed'][number]): string {
  const [action, ...others] = actionsOf(transaction)
  const what = `${action!.kind} ${objectOf(action!)}${others.length === 0 ? '' : ` and ${others.length} more`}`
  return `  ${id}  ${what}${receipt.ok ? '' : `: refused, ${receipt.code}`}`
}

function objectOf(action: TransactionPart['action']): string {
  if ('to' in action) return `to ${action.to}`
  const { key, asset, proposal, namespace, setting } = action as Readonly<Record<string, unknown>>
  return JSON.stringify(key ?? asset ?? proposal ?? namespace ?? setting ?? '')
}
