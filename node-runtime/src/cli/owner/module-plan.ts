/** LE38: what the agreements on modules will do, and when. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import type { AgreedModule } from '@baton/shared/core/chain/execution/module-votes'
import { readRefusal, says } from '@baton/shared/formats/messages'
import type { BatonClient } from '../../client/baton-client.ts'
import { refusalBehind } from '../../client/tries.ts'
import { withNetwork } from '../../client/with-network.ts'

/** About the most that a network on a LAN decides. */
const BLOCKS_A_SECOND = 100

/** The time between the blocks of an idle chain, which the members may have changed since genesis. Undefined if no node says it. */
export function askIdleMs(url: readonly string[]): Promise<number | undefined> {
  const ask = async (client: BatonClient) => (await client.members()).set.policy.heartbeatBlockMs
  return withNetwork({ url, retryForMs: 0 }, ask).catch(() => undefined)
}

/** @param idleMs between the blocks of an idle chain, if that is known */
export function comingLines(agreed: readonly AgreedModule[], height: number, idleMs?: number): readonly string[] {
  const coming = agreed.filter(({ from }) => from > height + 1)
  return coming.map(({ module, from }) =>
    moduleBefore(agreed, from) === module
      ? `${module} goes on at height ${from}, so nothing changes there.`
      : `${module} begins at height ${from}. ${whenLine(from, height, idleMs)}`,
  )
}

export function moduleBefore(agreed: readonly AgreedModule[], height: number): Hash | undefined {
  return agreed.findLast(({ from }) => from < height)?.module
}

export function whenLine(at: number, height: number, idleMs?: number): string {
  const idle = idleMs === undefined ? '' : `in about ${roughly((at - height) * idleMs)} while it is idle, and `
  return `The chain is at ${height}. It gets there ${idle}in as little as ${roughly((1_000 * (at - height)) / BLOCKS_A_SECOND)} under load.`
}

function roughly(ms: number): string {
  const units = [
    [86_400_000, 'days'],
    [3_600_000, 'hours'],
    [60_000, 'min'],
  ] as const
  const [unit, name] = units.find(([size]) => ms >= 2 * size) ?? [1_000, 's']
  return `${Math.max(1, Math.round(ms / unit))} ${name}`
}

export function howToCancel(agreed: readonly AgreedModule[], from: number): string {
  const before = moduleBefore(agreed, from)
  const file =
    before === undefined
      ? 'a module that does what the present application does (docs/ledger/applications.md)'
      : `the module ${before}`
  return `to cancel it, the members vote for ${file} with --at ${from}. To postpone it, they cancel it first, and then vote for the later height`
}

/** An agreement replaces only those that would begin with it or later. @throws BatonError BAD_REQUEST */
export function refusePostponing(
  agreed: readonly AgreedModule[],
  height: number,
  { module, from }: AgreedModule,
): void {
  const before = agreed.findLast((one) => one.from < from)
  if (before?.module !== module || before.from <= height + 1 || agreed.some((one) => one.from >= from)) return
  throw new BatonError('BAD_REQUEST', `the members have agreed that this module begins at height ${before.from}`, {
    why: 'a vote for a later height does not replace that agreement',
    remedy: howToCancel(agreed, before.from),
  })
}

/** The ledger's refusal of a vote, with what a voter can do about it. Its texts are in receipts, so they never change. Any other error stays as it is. */
export function explainRefusedVote(error: unknown, at: number): unknown {
  if (!(error instanceof BatonError) || !['TRANSACTION_REJECTED', 'NOT_HELD'].includes(error.code)) return error
  const remedies = {
    'module-agreed': `nothing is left to do: the module begins at height ${at}`,
    'module-voted': 'nothing is left to do: that vote counts. `baton application show` lists the votes',
    'module-too-early':
      'see with `baton application show` whether the members have agreed. If not, all vote for one later height',
  }
  const unknown = error.code === 'NOT_HELD' ? 'repeat this command: a vote counts only once' : undefined
  const { rest } = readRefusal(refusalBehind(error).message)
  const [, remedy = unknown] =
    Object.entries(remedies).find(([name]) => says(rest, name as keyof typeof remedies)) ?? []
  return remedy === undefined ? error : new BatonError(error.code, error.message, { remedy, details: error.details })
}
