import { BatonError } from '@baton/shared/base/errors'
import { commandContext } from '../../client/command-context.ts'
import { noAnswerFrom } from '../../operator/status/ask-node.ts'
import { type Start, startOf } from '../../operator/status/start.ts'
import { loadSilentHost, type Survey, Surveyor, surveyOnce } from '../../operator/status/survey.ts'
import { type View, viewForeign, viewNetwork } from '../../operator/status/view.ts'
import { endWithOutput, print } from '../../platform/program/command-io.ts'
import { EXIT_STATUS } from '../../platform/program/exit-status.ts'
import type { Options } from './commands.ts'

const REFRESH_MS = 2_000
const CLEAR_SCREEN = '\x1b[H\x1b[2J'

/**
 * Shows the whole network, which one node is enough to find; with several `--url`, only their nodes.
 * @throws BatonError UNREACHABLE after the view, when a node that was named does not answer, or no node at all; NOT_VOTING when the
 *   cluster of an asked node does not vote in the chain of its engine, or may not; with `check`, UNREACHABLE if it is unknown whether a chain moves
 */
export async function status({ url, json = false, watch = false, check = false }: Options['status']): Promise<void> {
  const start = startOf(url)
  const onlyGiven = start.urls.length > 1 && url !== undefined
  const surveyor = new Surveyor({ ...start, onlyGiven })
  const look = async () => {
    const first = await surveyor.survey()
    const isBlind = !onlyGiven && first.nodes.every(({ answer }) => answer === null)
    const survey = (isBlind && (await surveyElsewhere(surveyor, start, first))) || first
    const foreign = [...survey.foreign].map(async ([network, urls]) =>
      viewForeign(network, await surveyOnce({ ...start, onlyGiven, network, urls }), json),
    )
    const others = await Promise.all(foreign)
    return { survey, views: [viewNetwork(survey, { json, onlyGiven }, others), ...others] }
  }
  if (watch) return follow(async () => textOf((await look()).views), json)
  const { survey, views } = await look().finally(() => surveyor.close())
  print(textOf(views))
  if (check && views.some(({ diagnosis }) => diagnosis.chain === 'stands')) {
    process.exitCode = EXIT_STATUS.peer
    return
  }
  const moves = views.every(({ diagnosis }) => diagnosis.chain === 'moves')
  const mustAnswer = start.named || survey.nodes.every(({ answer }) => answer === null)
  const silent = survey.asked.filter(({ answer }) => mustAnswer && answer === null)
  const absent = [...new Set(views.flatMap((view) => view.absent))]
  if (silent.length > 0 && !(check && moves)) {
    const isGuessed = !start.named && start.own.length === 0
    const remedy = 'ask another node with --url HOST:PORT, or run this in the folder of the silent node'
    throw noAnswerFrom(silent, isGuessed ? remedy : undefined)
  }
  if (absent.length > 0)
    throw new BatonError('NOT_VOTING', `the check of the votes has failed for cluster ${absent.join(', ')}`)
  if (check && !moves) {
    throw new BatonError('UNREACHABLE', 'it is unknown whether the chain moves', {
      why: 'the nodes that have answered see too little of the network',
      remedy: 'try again, also at a node of another site',
    })
  }
}

/** Asks the other nodes of the context, and the control plane. Null if neither is known. `asked` stays the nodes that the operator meant. */
async function surveyElsewhere(surveyor: Surveyor, { urls }: Start, { asked }: Survey): Promise<Survey | null> {
  const context = commandContext()
  // The nodes of this host may belong to another network than an address that was given.
  const isMeant = !context.isOfHost || urls.some((url) => context.urls.includes(url))
  const others = isMeant ? context.urls.filter((url) => !urls.includes(url)) : []
  const authorityUrl = process.env.BATON_AUTHORITY_URL || (isMeant ? context.authorityUrl : undefined)
  const central = authorityUrl === undefined ? null : await (await loadSilentHost()).askControlPlane(authorityUrl)
  const reported = [...others, ...(central?.masters ?? [])]
  if (reported.length === 0 && !central?.overview) return null
  return { ...(await surveyor.survey(reported, Promise.resolve(central?.overview ?? null))), asked }
}

function textOf(views: readonly View[]): string {
  return views.flatMap(({ lines }) => lines).join('\n')
}

/** Runs until it is interrupted. A node that is silent now may answer the next time. */
async function follow(look: () => Promise<string>, json: boolean): Promise<never> {
  endWithOutput()
  // PKG9: an upgrade may replace that code before a node falls silent.
  await loadSilentHost()
  const [before, after] = json ? ['', ''] : process.stdout.isTTY ? [CLEAR_SCREEN, ''] : ['', '\n']
  for (;;) {
    const text = await look()
    process.stdout.write(before)
    print(`${text}${after}`)
    await new Promise((resolve) => setTimeout(resolve, REFRESH_MS))
  }
}
