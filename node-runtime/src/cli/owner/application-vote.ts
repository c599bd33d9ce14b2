/** `baton application vote` (LE38): the owner of a cluster names a module and its first height. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { factsOf } from '../../client/chain-facts.ts'
import { withNetwork } from '../../client/with-network.ts'
import { readModuleFile } from '../../daemon/chain/application/module-file.ts'
import type { Surveyed } from '../../operator/status/survey.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { ownersOf } from '../../setup/identity/known-notices.ts'
import { ownerSigner } from '../../setup/identity/owner-signer.ts'
import { loadGenesis } from '../genesis-option.ts'
import { lookUntil } from '../operate/look-until.ts'
import { holdersOf } from './application-show.ts'
import type { Options } from './commands.ts'
import {
  askIdleMs,
  comingLines,
  explainRefusedVote,
  howToCancel,
  moduleBefore,
  refusePostponing,
  whenLine,
} from './module-plan.ts'
import { signVote } from './rules/sign-vote.ts'
import { surveyNodes } from './rules/survey-nodes.ts'

/** Blocks in which the other members can vote, and operators can see an alert. */
const LEAST_AHEAD = 100
/** A node looks for new modules once a second, and then loads them. */
const LOADING_MS = 3_000

/**
 * Asks all nodes first, because one without the module stops at that height.
 * @throws BatonError BAD_REQUEST when the vote would not count or would stop a node; APPLICATION_INVALID, TRANSACTION_REJECTED, UNREACHABLE …
 */
export async function applicationVote(file: string, options: Options['application']['vote']): Promise<void> {
  const { at, yes = false, json = false } = options
  const genesis = loadGenesis(options.genesis)
  const { hash: module } = readModuleFile(file)
  const { urls, status, nodes } = await surveyUntilLoaded(options.url, module, yes)
  const { version } = status.rules
  if (version < 4) {
    throw new BatonError(
      'BAD_REQUEST',
      `the network has version ${version} of the ledger rules, and this needs version 4`,
      {
        remedy: 'upgrade all nodes, and let the members vote: baton rules vote 4',
      },
    )
  }
  const agreed = status.application.agreed
  refusePostponing(agreed, status.height, { module, from: at as Height })
  // The ledger refuses a vote that comes after the agreement, and says so.
  const isAgreed = agreed.some((one) => one.module === module && one.from === at)
  // A module that no node has loaded may be one that cannot run. It would stop the chain at its height, and no later vote could replace it.
  if (!isAgreed && (!yes || holdersOf(module, nodes).have.length === 0)) checkVote(module, at, status.height, nodes)
  const action = { kind: 'vote-application', module, from: at as Height } as const
  const owners = await ownersOf(genesis, options.ownerChanges)
  const vote = await signVote(() => action, factsOf(status, genesis), owners, await ownerSigner(options))
  const { id, height, receipt } = await withNetwork({ url: urls }, (client) =>
    client.submit(vote.transaction.bytes),
  ).catch((error: unknown) => Promise.reject(explainRefusedVote(error, at)))
  if (!receipt.ok)
    throw explainRefusedVote(new BatonError('TRANSACTION_REJECTED', `${receipt.code}: ${receipt.why}`), at)
  const { member, same, needed } = receipt.data as { member: string; same: number; needed: number }
  const [stays, replaces] = [agreed.filter(({ from }) => from < at), agreed.filter(({ from }) => from >= at)]
  if (json) return printJson({ id, height, cluster: member, module, at, same, needed, stays, replaces })
  print(`${member} has voted for the module ${module} from height ${at} on (block ${height}).`)
  print(
    same >= needed
      ? `The members agree: it begins at height ${at}.`
      : `${same} of the ${needed} votes that are needed name this module and height.`,
  )
  const idleMs = await askIdleMs(urls)
  print(whenLine(at, height, idleMs))
  for (const line of comingLines(stays, height, idleMs)) print(`An earlier agreement stays: ${line}`)
  for (const one of replaces) print(`With the agreement, ${one.module} no longer begins at height ${one.from}.`)
  if (moduleBefore(agreed, at) === module) print('This module runs before that height too, so nothing changes there.')
  else if (same >= needed) print(`Until then, ${howToCancel(agreed, at)}.`)
}

/** A vote may follow `baton application install` at once. */
async function surveyUntilLoaded(url: Parameters<typeof surveyNodes>[0], module: Hash, isOneEnough: boolean) {
  const loaded = await lookUntil(LOADING_MS, async () => {
    const survey = await surveyNodes(url)
    const { have, lack } = holdersOf(module, survey.nodes)
    return lack.length === 0 || (isOneEnough && have.length > 0) ? survey : null
  })
  // A silent node makes a survey last longer, and the other answers are from its start.
  return loaded ?? (await surveyNodes(url))
}

function checkVote(module: Hash, at: number, height: number, nodes: readonly Surveyed[]): void {
  const { have, lack, unknown } = holdersOf(module, nodes)
  const refused = (why: string, remedy: string) => new BatonError('BAD_REQUEST', why, { remedy })
  if (lack.length > 0) {
    const why = `${lack.join(', ')} lack the module ${module}: these nodes would not be elected, and would stop at that height`
    throw refused(
      why,
      `${have.length === 0 ? 'check that this is the right file, and ' : ''}run on each: baton application install FILE --config baton.toml`,
    )
  }
  if (unknown.length > 0) {
    throw refused(
      `${unknown.join(', ')} did not say whether they have the module`,
      have.length === 0
        ? 'give --url of a node that has the module'
        : 'ask their operators, then repeat the command with --yes',
    )
  }
  if (at >= height + LEAST_AHEAD) return
  throw refused(
    `the chain has reached height ${height}, and a supermajority of the members must vote before height ${at}`,
    `vote for height ${height + LEAST_AHEAD} or a later one; or add --yes if the others have voted for ${at} already`,
  )
}
