/** What the control plane has told the nodes about a split. */
import type { LostSide, Split } from '@baton/shared/wire/split'
import { splitSchema } from '@baton/shared/wire/split-schema'
import { describeLostSide, whereAndEffect } from '../../../../shared/src/insight/describe-split.ts'
import type { Answer } from './ask-node.ts'
import { problemsOf } from './render.ts'
import type { Surveyed } from './survey.ts'

type Seen = Pick<Surveyed, 'node' | 'answer' | 'linked'>

/** Nodes ask at different times. Those without a quorum ask most often, so their word counts first, and of it the least alarming. */
export function splitIn(nodes: readonly Seen[]): Split | null {
  const told = nodes.flatMap(({ answer }) => {
    const { success, data } = splitSchema.nullable().safeParse(answer?.status.split)
    return success ? [{ split: data, isFresh: !has(answer!, ['split']) }] : []
  })
  const fresh = told.filter(({ isFresh }) => isFresh)
  const splits = (fresh.some(({ split }) => split !== null) ? fresh : told).map(({ split }) => split)
  for (const state of ['continues', 'stalls', 'stops']) {
    const found = splits.find((split) => split?.state === state)
    if (found) return found
  }
  const [first] = splits
  return first?.state === 'side-lost' && !splits.includes(null) && isSilent(first, nodes) ? first : null
}

/** This host may reach nodes that the control plane does not: lost ones, or one that still reaches a quorum. */
function isSilent({ lost }: LostSide, nodes: readonly Seen[]): boolean {
  return nodes.every(({ node, answer, linked }) =>
    lost.some((one) => one === node)
      ? answer === null && linked === null
      : answer === null || has(answer, ['side-lost', 'no-quorum', 'revoked']),
  )
}

function has({ health }: Answer, codes: readonly string[]): boolean {
  return problemsOf(health).some(({ code }) => codes.includes(code))
}

/** The first line takes the place of the one about the chain. */
export function splitLines(split: Split): readonly string[] {
  if (split.state === 'side-lost') {
    return [
      `THE SIDE THAT RAN THE CHAIN IS SILENT: ${describeLostSide(split)}.`,
      'Start these nodes again, or mend their network: then nothing is lost. If they are only cut off, they still decide blocks.',
      'Only if they are lost for good, and you have made sure that they are switched off, each member runs this for its own cluster. It gives up the blocks that only the lost nodes have:',
      ...split.clusters.map((cluster) => `  baton recovery continue ${cluster}`),
    ]
  }
  return [`THE NETWORK IS SPLIT ${whereAndEffect(split)}.`, REMEDIES[split.state]]
}

const REMEDIES = {
  continues:
    'Mend the connection: the nodes beyond the cut run, and catch up by themselves. Until then they serve no writes.',
  stalls: 'Mend the connection: nothing is lost meanwhile. A side is usually chosen within seconds.',
  stops: 'Mend the connection: nothing is lost meanwhile. baton explain CLUSTER says why a standby cannot take over.',
}
