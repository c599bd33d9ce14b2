import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import type { Action } from '@baton/shared/core/chain/types'
import { actionsOf } from '@baton/shared/core/chain/types'
import { stateOfVote, type VoteState } from '../../api/availability.ts'
import type { ShownBlock } from '../../client/block-range.ts'
import type { ProvenBlock } from '../../client/proven-block.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { inert } from '../../platform/text/inert.ts'
import { asSaid } from './as-said.ts'
import { prove, type ReadOptions, withReadingClient } from './proving.ts'

/** @throws BatonError BAD_REQUEST, UNREACHABLE, NOT_FOUND, PROOF_INVALID */
export async function block(text: string, options: ReadOptions): Promise<void> {
  if (text !== 'latest' && !/^[1-9]\d{0,14}$/.test(text)) {
    throw new BatonError('BAD_REQUEST', `"${text}" is not a height: give a whole number from 1, or latest`)
  }
  const height = text === 'latest' ? text : Number(text)
  const { genesis, json, archive } = options
  if (archive !== undefined && height === 'latest') {
    throw new BatonError('BAD_REQUEST', 'with --archive, give a height: the names of the files have them')
  }
  await withReadingClient(options, async (client) => {
    if (genesis === undefined) {
      const answer = (await client().block(height)) as Answer
      return json ? printJson(answer) : print(asSaid(() => format(inert(answer))))
    }
    const wanted = height === 'latest' ? ((await client().block(height)) as Answer).height : height
    const shows = await prove({ block: wanted }, genesis, options)
    if (json) printJson(shows)
    else print(formatProven(shows as unknown as Proven))
  })
}

type Proven = Omit<ProvenBlock, 'transactions'> & Pick<ShownBlock, 'executed'>

/** Nodes of earlier versions do not say who was missing, nor what the transactions did. */
type Answer = Omit<ShownBlock, 'votes' | 'executed'> &
  Partial<ShownBlock> & { readonly transactions: readonly string[] }

const LISTED_MAX = 20

function format({ header, result, transactions, certificate, votes, executed = [], ...block }: Answer): string {
  const signers = votes ?? certificate.votes.map((vote) => ({ ...vote, node: null, signed: true }))
  return [
    ...headLines({ ...block, ...header, proposer: `${header.proposer}, round ${certificate.round}` }, signers),
    `transactions  ${transactions.length}`,
    `result        ${result}`,
    ...executedLines(executed),
  ].join('\n')
}

function formatProven(block: Proven): string {
  const { votes, executed } = block
  return [...headLines(block, votes), `transactions  ${executed.length}`, ...executedLines(executed)].join('\n')
}

function headLines(
  { height, hash, previous, time, proposer }: Pick<ShownBlock, 'height' | 'hash'> & ShownBlock['header'],
  votes: readonly { cluster: string; node: string | null; epoch: number; signed: boolean; late?: boolean }[],
): readonly string[] {
  const signed = votes.filter((vote) => vote.signed)
  const others = (state: VoteState, note = '') => {
    const names = votes.filter((vote) => stateOfVote(vote) === state).map(({ cluster, node }) => node ?? cluster)
    return names.length === 0 ? [] : [`${state.padEnd(14)}${names.join(', ')}${note}`]
  }
  return [
    `block         ${height}`,
    `hash          ${hash}`,
    `previous      ${previous}`,
    `time          ${isoDate(time)}`,
    `proposer      ${proposer}`,
    `votes         ${signed.map(({ cluster, node, epoch }) => `${node ?? cluster} (epoch ${epoch})`).join(', ')}`,
    ...others('late'),
    ...others('missing'),
    ...others('unknown', ' (late or missing)'),
  ]
}

function executedLines(executed: ShownBlock['executed']): readonly string[] {
  return [
    ...executed.slice(0, LISTED_MAX).map(lineOf),
    ...(executed.length > LISTED_MAX ? [`  … ${executed.length - LISTED_MAX} more: use --json`] : []),
  ]
}

function lineOf({ id, transaction, receipt }: ShownBlock['executed'][number]): string {
  const [action, ...others] = actionsOf(transaction)
  const what = `${action!.kind} ${objectOf(action!)}${others.length === 0 ? '' : ` and ${others.length} more`}`
  return `  ${id}  ${what}${receipt.ok ? '' : `: refused, ${receipt.code}`}`
}

function objectOf(action: Action | BundleAction): string {
  if ('change' in action) return `${action.change.number} (${action.change.what.kind})`
  if ('cluster' in action) return action.cluster
  if ('to' in action) return `to ${action.to}`
  const { key, asset, proposal, namespace, setting } = action as Readonly<Record<string, unknown>>
  return JSON.stringify(key ?? asset ?? proposal ?? namespace ?? setting ?? '')
}
