/** `baton account move` (CLI28): everybody whom an asset or a record names runs the same command. The first proposes, and the others approve. */

import { formatAccount } from '@baton/shared/base/codec/account'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import { readAccount } from '../../client/account.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { describeApprovers, describeHolding } from '../../ledger-tools/account/describe.ts'
import {
  type Holding,
  holdingsAmong,
  requireWholeChain,
  type Traces,
  tracesOf,
} from '../../ledger-tools/account/holdings.ts'
import { Mover, type Outcome } from '../../ledger-tools/account/mover.ts'
import { guardedAt, withClient } from '../../ledger-tools/account/session.ts'
import { print, printJson, printLines } from '../../platform/program/command-io.ts'
import { signingKeyOf } from '../../setup/identity/key-options.ts'
import type { Options } from './commands.ts'

/** @throws BatonError BAD_REQUEST, IDENTITY_INVALID, UNREACHABLE; TRANSACTION_REJECTED when something cannot move */
export async function accountMove(text: string, options: Options['account']['move']): Promise<void> {
  const [from, to] = [readAccount(text), readAccount(options.to, '--to')]
  const pair = await signingKeyOf(options)
  await withClient(options, async (client) => {
    await checkSuccessor(client, from, to)
    const isNamed = options.asset !== undefined || options.record !== undefined
    if (!isNamed) await requireWholeChain(client)
    const traces = await tracesOf(client, from, isNamed)
    const holdings = await chosenHoldings(client, from, traces, options)
    const counts = { moved: 0, waits: 0, stays: 0 }
    for await (const [holding, outcome] of new Mover(client, pair, from, to).move(holdings, traces.proposals)) {
      counts[outcome.state]++
      if (options.json) printJson({ ...holding, ...outcome })
      else printLines(`${outcome.state}  ${describeHolding(holding)}${detail(holding, outcome)}`)
    }
    if (!options.json) {
      printLines(`${counts.moved} moved, ${counts.waits} waiting, ${counts.stays} staying`)
      if (counts.waits > 0) print('Those whose approval is missing run the same command with their key.')
    }
    if (counts.stays > 0) {
      throw new BatonError('TRANSACTION_REJECTED', `${counts.stays} of ${holdings.length} cannot move`, {
        remedy: 'see docs/ledger/accounts.md, "Where nobody is named"',
      })
    }
  })
}

async function checkSuccessor(client: BatonClient, from: PublicKey, to: PublicKey): Promise<void> {
  const { successor, guardian } = await guardedAt(client, from)
  if (successor === to) return
  const has =
    successor === null ? 'no successor' : `the successor ${formatAccount(successor)}, not ${formatAccount(to)}`
  throw new BatonError('BAD_REQUEST', `${formatAccount(from)} has ${has}`, {
    remedy: `its guardian (${guardian ?? 'none'}) names the successor: baton account freeze ACCOUNT --successor ACCOUNT --key FILE`,
  })
}

async function chosenHoldings(
  client: BatonClient,
  from: PublicKey,
  traces: Traces,
  { asset = [], record = [] }: Options['account']['move'],
): Promise<readonly Holding[]> {
  if (asset.length + record.length === 0) return holdingsAmong(client, from, traces)
  const holdings = await holdingsAmong(client, from, { assets: new Set(asset), records: new Set(record) })
  const held = (kind: Holding['kind'], name: string) =>
    holdings.some((one) => one.kind === kind && name === (one.kind === 'record' ? one.key : one.asset))
  const missing = asset.find((name) => !held('balance', name)) ?? record.find((key) => !held('record', key))
  if (missing === undefined) return holdings
  throw new BatonError('NOT_FOUND', `the account does not hold ${JSON.stringify(missing)}`, {
    remedy: 'it may have moved already: see `baton account show`',
  })
}

function detail({ approvers }: Holding, outcome: Outcome): string {
  if (outcome.state === 'moved') return ''
  return outcome.state === 'stays' ? `: ${outcome.why}` : `: needs ${describeApprovers(approvers)}`
}
