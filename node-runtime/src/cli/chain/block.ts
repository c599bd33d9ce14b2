import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import type { Action } from '@baton/shared/core/chain/types'
import { actionsOf } from '@baton/shared/core/chain/types'
import { stateOfVote, type VoteState } from '../../api/availability.ts'
import type { ShownBlock } from '../../client/block-range.ts'
import type { ProvenBlock } from '../../client/proven-block.ts'
import { shownAccount, withAccounts } from '../../client/shown-action.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { inert } from '../../platform/text/inert.ts'
import { type Decimals, decimalsIn, describePayment, type Payment } from './amounts.ts'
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
      if (json) return printJson(answer)
      const decimals = await decimalsIn(
        client,
        asSaid(() => listedIn(answer)),
        options,
      )
      return print(asSaid(() => format(inert(answer), decimals)))
    }
    const wanted = height === 'latest' ? ((await client().block(height)) as Answer).height : height
    const shows = await prove({ block: wanted }, genesis, options)
    if (json) return printJson(shows)
    const proven = shows as unknown as Proven
    print(formatProven(proven, await decimalsIn(client, listedIn(proven), options)))
  })
}

type Proven = Omit<ProvenBlock, 'transactions'> & Pick<ShownBlock, 'executed'>

type Answer = ShownBlock & { readonly transactions: readonly string[] }

const LISTED_MAX = 20

/** The action that is shown of each transaction. */
function listedIn({ executed }: Pick<Answer, 'executed'>): readonly Payment[] {
  return executed.slice(0, LISTED_MAX).map(({ transaction }) => ({ ...actionsOf(transaction)[0] }))
}

function format(
  { header, result, transactions, certificate, votes, executed, ...block }: Answer,
  decimals: Decimals,
): string {
  return [
    ...headLines({ ...block, ...header, proposer: `${header.proposer}, round ${certificate.round}` }, votes),
    `transactions  ${transactions.length}`,
    `result        ${result}`,
    ...executedLines(executed, decimals),
  ].join('\n')
}

function formatProven(block: Proven, decimals: Decimals): string {
  const { votes, executed } = block
  return [...headLines(block, votes), `transactions  ${executed.length}`, ...executedLines(executed, decimals)].join(
    '\n',
  )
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

function executedLines(executed: ShownBlock['executed'], decimals: Decimals): readonly string[] {
  return [
    ...executed.slice(0, LISTED_MAX).map((one) => lineOf(one, decimals)),
    ...(executed.length > LISTED_MAX ? [`  … ${executed.length - LISTED_MAX} more: use --json`] : []),
  ]
}

function lineOf({ id, transaction, receipt }: ShownBlock['executed'][number], decimals: Decimals): string {
  const [action, ...others] = actionsOf(transaction)
  const what = `${action!.kind} ${objectOf(action!, decimals)}${others.length === 0 ? '' : ` and ${others.length} more`}`
  return `  ${id}  ${what}${receipt.ok ? '' : `: refused, ${receipt.code}`}`
}

function objectOf(action: Action | BundleAction, decimals: Decimals): string {
  if ('change' in action) return `${action.change.number} (${action.change.what.kind})`
  if ('cluster' in action) return action.cluster
  if ('amount' in action) return describePayment(action, decimals)
  if ('to' in action) return `to ${shownAccount(action.to)}`
  const { key, asset, proposal, namespace, setting } = withAccounts(action)
  return JSON.stringify(key ?? asset ?? proposal ?? namespace ?? setting ?? '')
}
