/** SG4, SG7, SG8: the alerts, status and gauges of this node's engine, and of the votes of its cluster. */

import { isLeading } from '@baton/shared/core/node/state'
import type { EngineReport } from '@baton/shared/formats/engine-report'
import type { NodeAlertCode } from '@baton/shared/insight/alerts'
import { missesMany, type Voting, votes } from '@baton/shared/insight/voting'
import { votingPhrase } from '@baton/shared/insight/voting-lines'
import type { Node } from '../node.ts'
import type { Reason } from '../status/health.ts'
import type { ChainEngine } from './chain-engine.ts'

export interface WatchedEngine extends Pick<ChainEngine, 'behind'> {
  /** Why the cluster signs nothing for the engine; null when it does (SG3). */
  signsNothing(): string | null
  /** Both are undefined while this node knows of no engine in its cluster. */
  report(): EngineReport | undefined
  voting(): Voting | undefined
}

export function watchEngine(node: Node, engine: WatchedEngine): void {
  node.alerts.watchAll(() => engineReasons(engine, isLeading(node.state())))
  node.status('engine', () => engine.report())
  node.status('voting', () => engine.voting())
  node.on('metrics', () => refreshEngineGauges(node, engine))
}

const CODE_OF_STATE: Readonly<Record<Voting['state'], NodeAlertCode | null>> = {
  votes: null,
  'takes-part': null,
  jailed: 'out-of-set',
  'out-of-set': 'out-of-set',
  'held-back': 'not-voting',
  misses: 'not-voting',
  stalled: 'engine-stalled',
  unknown: 'votes-unknown',
}

export function engineReasons(engine: WatchedEngine, isMaster: boolean): readonly Reason[] {
  const voting = engine.voting()
  if (voting === undefined) return []
  const own = ownReasons(engine)
  const code = CODE_OF_STATE[voting.state]
  const isSaid = own.length > 0 && (voting.state === 'unknown' || (voting.state === 'held-back' && isMaster))
  const missed = `${voting.chain?.missed} of the last ${voting.chain?.blocks} blocks lack the vote of the validator`
  return [
    ...(code === null || isSaid ? [] : [{ code, why: `this cluster ${votingPhrase(voting)}` }]),
    ...own,
    ...(missesMany(voting) ? [{ code: 'missed-blocks', why: missed } as const] : []),
  ]
}

function ownReasons(engine: WatchedEngine): readonly Reason[] {
  const [behind, refusal] = [engine.behind(), engine.signsNothing()]
  if (engine.report()?.kind === 'missing')
    return [{ code: 'engine-missing', why: `this node cannot vote, so it is not elected: ${behind}` }]
  const reasons: Reason[] = []
  if (behind !== null)
    reasons.push({
      code: 'engine-behind',
      why: `the engine of this node cannot vote: ${behind}`,
      cause: engine.report()?.cause,
    })
  if (refusal !== null)
    reasons.push({ code: 'signs-nothing', why: `the member does not vote in its chain: ${refusal}` })
  return reasons
}

/** SG8: what is unknown is absent. */
function refreshEngineGauges({ metrics, alerts }: Node, engine: WatchedEngine): void {
  const [kind, voting] = [engine.report()?.kind, engine.voting()]
  const chain = voting?.chain ?? undefined
  const isStalled = () => alerts.reasons().some(({ code }) => code === 'stalled')
  const values = [
    ['baton_engine_ready', engine.behind() === null],
    [
      'baton_engine_voting',
      voting === undefined || voting.state === 'unknown' ? undefined : votes(voting) && !isStalled(),
    ],
    ['baton_engine_height', chain?.height],
    ['baton_engine_last_block_seconds', chain && chain.lastBlockMsAgo / 1_000],
    ['baton_engine_missed_blocks', chain?.missed],
    ['baton_engine_in_set', chain && chain.membership === 'in'],
  ] as const
  for (const [name, value] of values) {
    metrics.clear(name)
    if (kind !== undefined && value !== undefined) metrics.set(name, Number(value), { engine: kind })
  }
}
