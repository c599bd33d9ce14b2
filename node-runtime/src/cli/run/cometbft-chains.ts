/** `baton cometbft state` and `baton cometbft fork`: show what the validator has signed in each chain, and move it to a new chain id (SG11). */

import { LIMITS } from '@baton/shared/base/limits'
import { afterFork, stateInChain } from '@baton/shared/core/mastership/signer/sign-chains'
import { LAST_ROUND } from '@baton/shared/core/mastership/signer/sign-gate'
import { isOnlyNamed } from '@baton/shared/core/mastership/signer/sign-rules'
import type { ChainSignState, Fork, SignPlace } from '@baton/shared/formats/log/sign-state'
import { configuredChain, runningChain } from '../../daemon/engines/cometbft/engine-chain.ts'
import { deleteFork, readFork, writeFork } from '../../daemon/engines/cometbft/fork-file.ts'
import { isStoppedWithLog, ownerOf } from '../../daemon/engines/cometbft/last-signed.ts'
import { deleteOrder, readOrder } from '../../daemon/engines/cometbft/order-file.ts'
import { refusal } from '../../daemon/engines/cometbft/refusal.ts'
import { printJson, printLines } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { loggedIn, withEngine } from './cometbft.ts'
import type { Options } from './commands.ts'

/**
 * Prints the sign state of each chain. It works whether the node runs or not.
 * @throws BatonError CONFIG_INVALID
 */
export async function state({ config: file, json }: Options['cometbft']['state']): Promise<void> {
  const config = withEngine(file)
  const { node, cluster, dataFolder, engine } = config
  const stopped = isStoppedWithLog(dataFolder)
  const logged = loggedIn(dataFolder)
  const { chain = null, former = [] } = logged
  const [fork, order, running] = [readFork(dataFolder), readOrder(dataFolder), await runningChain(engine)]
  const daemon = running && { chain: running.chain, height: running.height }
  if (json === true) {
    const chains = { ...figuresOf(chain, logged), former: former.map((one) => figuresOf(one.chain, one)) }
    return printJson({
      node,
      cluster,
      owner: ownerOf(config),
      stopped,
      ...chains,
      daemon,
      orders: { fork, signedUpTo: order && { place: order.place, chain: order.chain } },
    })
  }
  printLines(
    `The sign state of ${cluster}, as the log of ${node} has it. The log of the master is the newest.`,
    `${chain === null ? 'In every chain, because the state has no chain id yet' : `In ${chain}`}: ${describe(logged)}.`,
    ...former.toReversed().map((one) => `In ${one.chain}, which the validator has left: ${describe(one)}.`),
    daemon === null
      ? `The daemon of ${node} does not answer.`
      : `The daemon of ${node} runs ${daemon.chain}, and is at height ${daemon.height}.`,
    ...(fork === null ? [] : [`Ordered on this host, and not applied yet: a fork from ${fork.from} to ${fork.to}.`]),
    ...(order === null
      ? []
      : [
          `Ordered on this host, and not applied yet: to continue after ${order.place === null ? 'the present height' : nameOf(order.place)}${order.chain === undefined ? '' : ` in ${order.chain}`}.`,
        ]),
  )
}

/** @throws BatonError CONFIG_INVALID, BAD_REQUEST, STORAGE_FAILED */
export async function fork({ config: file, from, to, yes, json }: Options['cometbft']['fork']): Promise<void> {
  const { node, cluster, dataFolder, engine } = withEngine(file)
  const logged = loggedIn(dataFolder)
  checkFork({ from, to }, configuredChain(engine))
  if (logged.chain === to) {
    // The operator cancels a fork that the cluster has not applied yet.
    deleteFork(dataFolder)
    if (json === true) return printJson({ node, cluster, from, to })
    return printLines(`The cluster ${cluster} signs for ${to} already, as the log of ${node} has it.`)
  }
  const opened = afterFork(logged, { from, to })
  if (opened === null) {
    const remedy = `correct --from. If ${node} was down during the last fork, start it first`
    throw refusal(`the cluster signs for ${logged.chain}, not for ${from}`, remedy)
  }
  if (json !== true) {
    const isBack = logged.chain !== undefined && stateInChain(logged, to) !== null
    printLines(
      `The cluster ${cluster} will leave ${from}, and keep its sign state: ${describe(logged)}.`,
      isBack
        ? `It goes back to ${to}: ${describe(opened)}.`
        : `No other signer of the validator may run in ${to}: otherwise the validator signs twice.`,
    )
  }
  await confirm(cluster, yes, 'repeat the command with --yes')
  // A pending order must not apply to the new chain: its height belongs to the old one.
  if (readFork(dataFolder)?.to !== to) deleteOrder(dataFolder)
  writeFork(dataFolder, { from, to })
  if (json === true) return printJson({ node, cluster, from, to })
  printLines(
    `${node} does this when it is master and its daemon first asks for a signature in ${to}.`,
    'Next: run this command on the other hosts too, because any of them may be master then.',
  )
}

/** Checks the chain ids now. Otherwise a mistyped id would show only when the new chain has begun without the validator. */
function checkFork({ from, to }: Fork, configured: string | null): void {
  for (const [option, id] of [
    ['--from', from],
    ['--to', to],
  ] as const) {
    if (id !== '' && id.length <= LIMITS.signChainCharacters) continue
    throw refusal(`${option} is no id of a chain`, 'give the chain_id of its genesis')
  }
  if (from === to) {
    throw refusal(
      '--from and --to are the same chain',
      'give the new chain another id: a validator that begins anew under the same id signs twice',
    )
  }
  if (configured === null || configured === to) return
  throw refusal(
    `this node is set up for the chain ${configured}, not for ${to}`,
    'first give its daemon the new genesis, and correct engine.chain if baton.toml has it',
  )
}

function figuresOf(chain: string | null, { last, lock, lost }: ChainSignState) {
  const signedUpTo = last && { height: last.height, round: last.round, step: last.step }
  return { chain, signedUpTo, lockedAt: lock?.height ?? null, lost }
}

function describe(state: ChainSignState): string {
  const { last, lock, lost } = state
  const signed =
    last === null ? 'nothing is signed' : `${isOnlyNamed(state) ? 'counts as signed' : 'signed'} up to ${nameOf(last)}`
  const locked = lock !== null && lock.height === last?.height ? ', with a block precommitted at that height' : ''
  return `${signed}${locked}${lost ? '. A lost master may have signed more' : ''}`
}

function nameOf({ height, round, step }: SignPlace): string {
  return round === LAST_ROUND ? `the end of height ${height}` : `the ${step} of height ${height}, round ${round}`
}
