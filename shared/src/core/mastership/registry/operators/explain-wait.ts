/** Says what a restarted node or a recovering master waits for, and what ends the wait. Arbiter, node and console use the same words. */
import type { Wait } from '../../../../formats/wait.ts'

export interface WaitWords {
  /** One sentence. */
  readonly what: string
  /** Sentences, the soonest way out first. */
  readonly ends: readonly string[]
}

const ARBITER = 'bring the arbiter back (if its registry is frozen, end the freeze)'
export const CONFIRM_SIGNER = 'baton cometbft confirm-fenced --config baton.toml'

/** Whether the cluster does not vote because its master waits for this. */
export function holdsVote({ kind, on }: Wait): boolean {
  return kind === 'every-node' ? on.length > 0 : kind !== 'token' && kind !== 'master'
}

/** @param who the node that waits */
export function explainWait(wait: Wait, who: string, cluster: string): WaitWords {
  const on = wait.on.join(', ')
  const restarted = `${who} has restarted`
  const silent = `${restarted} and does not vote yet`
  switch (wait.kind) {
    case 'token': {
      const others = on === '' ? '' : `, or ${on},`
      const what = `${restarted}, and follows no master until the arbiter${others} has told it the highest epoch.`
      return { what, ends: [startOr(wait, ARBITER)] }
    }
    case 'master': {
      const what = `${restarted}, and cannot take over cleanly until it has the whole log of its master ${on}.`
      return {
        what,
        ends: wait.away.length === 0 ? [`It gets that log while ${on} leads.`] : without(wait, who, cluster),
      }
    }
    case 'grant': {
      if (wait.isStale) return { what: `${silent}: its disk is stale.`, ends: [afterStaleDisk(wait, who, cluster)] }
      const ends = wait.arbiter ? 'If this lasts, its log shows why its claim is refused.' : null
      return { what: `${silent}: it needs a new epoch.`, ends: [ends ?? startOr(wait, ARBITER)] }
    }
    case 'logs':
      if (on === '') return { what: `${silent}: it executes the blocks of its log.`, ends: [] }
      return { what: `${silent}: it waits for the log of ${on}.`, ends: without(wait, who, cluster) }
    case 'copies': {
      const what = `${who} does not vote yet: its registry was restored, and ${on} may have later blocks.`
      return { what, ends: without(wait, who, cluster) }
    }
    case 'answers':
      return {
        what: `${silent}: more than two thirds of the clusters must say which of its votes they have seen.`,
        ends: [
          `Start the masters of ${wait.clusters?.join(', ') || 'the other clusters'}, or check the links to them.`,
        ],
      }
    case 'blocks':
      return { what: `${silent}: it fetches the blocks up to height ${wait.height}.`, ends: ['This ends by itself.'] }
    case 'every-node': {
      const needs = `${restarted}, and needs every node of its cluster until the arbiter has granted it a new epoch`
      if (on === '') return { what: `${needs}.`, ends: [`Stop none of them, and ${ARBITER}.`] }
      return { what: `${needs}: it cannot vote without ${on}.`, ends: [...linked(wait), startOr(wait, ARBITER)] }
    }
    case 'recovery': {
      const lacks = `it may lack votes ${on === '' ? 'of the previous master' : `that ${on} had logged`}`
      return { what: `${who} is recovering and does not vote: ${lacks}.`, ends: recoveryEnds(wait, cluster) }
    }
  }
}

/** All of it in one line. */
export function waitLine(wait: Wait, who: string, cluster: string): string {
  const { what, ends } = explainWait(wait, who, cluster)
  return [what, ...ends].join(' ')
}

function startOr({ away }: Wait, otherwise: string): string {
  if (away.length > 0) return `Start ${away.join(', ')}, or ${otherwise}.`
  return `${otherwise[0]!.toUpperCase()}${otherwise.slice(1)}.`
}

function linked({ on, away }: Wait): readonly string[] {
  const running = on.filter((node) => !away.includes(node))
  return running.length === 0
    ? []
    : [`baton status shows what holds up ${running.join(', ')}, which it has a link with.`]
}

/** RG2: how the cluster goes on if the awaited nodes stay away. */
function without(wait: Wait, who: string, cluster: string): readonly string[] {
  const start = wait.away.length === 0 ? [] : [`Start ${wait.away.join(', ')}: then nothing is lost.`]
  if (!wait.arbiter) return [...linked(wait), startOr(wait, ARBITER)]
  if (wait.recovery === 'automatic') {
    return [...linked(wait), ...start, 'Otherwise the cluster goes on by itself, if need be by a recovery.']
  }
  const commands =
    wait.recovery === 'signer'
      ? `run this on the host of ${who}: ${CONFIRM_SIGNER}`
      : `run: baton fence ${wait.on.join(' ')}; then, if a recovery does not end, baton recovery continue ${cluster}`
  const off = `To go on without ${wait.on.join(', ')}, make sure that no process runs there any more`
  return [...linked(wait), ...start, `${off}, and ${commands}`]
}

function afterStaleDisk(wait: Wait, who: string, cluster: string): string {
  if (!wait.arbiter) return startOr(wait, ARBITER)
  if (wait.recovery === 'automatic') return 'The cluster goes on by itself, if need be by a recovery.'
  const command =
    wait.recovery === 'signer'
      ? ` this on the host of ${who}: ${CONFIRM_SIGNER}`
      : `: baton recovery continue ${cluster}`
  return `Unless a standby takes over, switch off every old host and disk of ${cluster} that could still vote, and run${command}`
}

function recoveryEnds(wait: Wait, cluster: string): readonly string[] {
  const { on, away, height, fallbackMs, isNeeded = false, hasNoLog = false } = wait
  const block = height === undefined ? '' : `, with block ${height}`
  const isEnough = away.length === on.length && !hasNoLog
  const start = `Start ${away.join(', ')}${isEnough ? ': an intact disk ends the recovery at once' : ''}.`
  const soon = [
    ...(away.length === 0 ? [] : [start]),
    ...(isNeeded ? [] : [`While the chain advances, the recovery ends by itself${block}.`]),
    ...(wait.arbiter ? [] : [`It cannot end without the arbiter: ${ARBITER}.`]),
  ]
  if (fallbackMs !== undefined) {
    const when = isNeeded ? (soon.length === 0 ? 'In' : 'Otherwise, in') : 'If no block comes for'
    const after = `${when} ${Math.ceil(fallbackMs / 1_000)} s`
    return [...soon, `${after}, the master goes on with the logs that it has, and raises the alert recovery-fallback.`]
  }
  const stalled = isNeeded
    ? 'No further block can end the recovery. As a last resort'
    : 'If the chain has stalled, start the clusters that are down. If that is impossible'
  const off = `switch off every old host and disk of ${cluster} that could still vote`
  return [...soon, `${stalled}, ${off}, and run: baton recovery continue ${cluster}`]
}
