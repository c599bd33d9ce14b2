/** Reads the journal of votes that a node has received from the masters of other clusters. A vote is logged before the node acts on it. */
import { createReadStream, existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import * as z from 'zod'
import { OLDER_JOURNAL, VOTE_JOURNAL } from '../../../daemon/links/vote-journal.ts'
import type { LoggedVote } from './evidence.ts'

const loggedVote = z.object({
  cluster: z.string(),
  generation: z.int(),
  epoch: z.int(),
  height: z.int(),
  round: z.int(),
  type: z.enum(['prevote', 'precommit']),
  block: z.string().nullable(),
  signature: z.string(),
})

/**
 * Returns no votes for a node that was never master. A kill can cut off the last line, and the restarted node then appends its first vote to it.
 * That vote is read; the node never acted on the incomplete one.
 * @throws Error for any other invalid line
 */
export async function readVotes(dataFolder: string): Promise<LoggedVote[]> {
  const files = [OLDER_JOURNAL, VOTE_JOURNAL].map((name) => join(dataFolder, name)).filter(existsSync)
  return (await Promise.all(files.map(readJournal))).flat()
}

async function readJournal(file: string): Promise<LoggedVote[]> {
  const votes: LoggedVote[] = []
  let torn: string | null = null
  for await (const text of createInterface({ input: createReadStream(file) })) {
    if (torn !== null) throw new Error(`${file} contains a line that is not a vote: ${torn}`)
    const vote = parse(text) ?? parse(text.slice(text.lastIndexOf('{')))
    if (vote === null) torn = text
    else votes.push(vote)
  }
  return votes
}

function parse(text: string): LoggedVote | null {
  try {
    return loggedVote.safeParse(JSON.parse(text)).data ?? null
  } catch {
    return null
  }
}
