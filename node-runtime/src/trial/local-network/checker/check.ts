/**
 * The independent checker. It compares the acknowledgements of clients with the database of each node, the chain that each node serves, and
 * the votes that receivers have logged. It shares only codecs with the nodes.
 */
import { createReadStream } from 'node:fs'
import { createInterface } from 'node:readline'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { NodeFiles } from '../../../operator/network/init.ts'
import { perCore } from '../per-core.ts'
import type { ChainCopy, Promised } from './evidence.ts'
import { voteVerifier, withChanges } from './holders.ts'
import { judge } from './judge.ts'
import { type DatabaseCopy, readDatabase } from './read-database.ts'
import { AnsweredError, readHttp } from './read-http.ts'
import { readVotes } from './read-votes.ts'

export interface Subject {
  readonly genesis: Genesis
  readonly nodes: readonly NodeFiles[]
  /** Has one JSON line per acknowledgement, in order of arrival. */
  readonly acknowledgedFile: string
  /** The height at which all nodes agreed; 0 when they never agreed. */
  readonly height: number
}

/** Also returns the databases and votes that it has read. Never throws. If something cannot be read, the verdict is `unknown`, and the findings name it. */
export async function check(subject: Subject) {
  const missing: string[] = []
  const tell = (what: string) => (error: unknown) => {
    missing.push(`${what}: ${explain(error)}`)
    return undefined
  }
  const acknowledged = await readAcknowledged(subject.acknowledgedFile).catch(tell('acknowledgements'))
  const databases: (DatabaseCopy | undefined)[] = []
  // The databases first: a node that is asked for a damaged block repairs it (HI3), which would hide the loss.
  for (const { node, dataFolder } of subject.nodes) {
    const read = async () => readDatabase(node, dataFolder)
    databases.push(await read().catch(tell(`the database of ${node} cannot be read`)))
  }
  const chains: (ChainCopy | undefined)[] = []
  const silent = new Set<string>()
  // A node verifies each block that it serves.
  await perCore(subject.nodes, async ({ node, apiAddress }, at) => {
    chains[at] = await readHttp(node, apiAddress).catch((error) => {
      if (!(error instanceof AnsweredError)) silent.add(node)
      return tell(`${node} does not serve its chain`)(error)
    })
  })
  const journals = []
  for (const { node, dataFolder } of subject.nodes)
    journals.push(await readVotes(dataFolder).catch(tell(`the vote journal of ${node} cannot be read`)))
  const served = chains.flatMap((chain) => chain ?? [])
  const stored = databases.flatMap((copy) => (copy ? { ...copy, settled: !silent.has(copy.node) } : []))
  const votes = journals.flatMap((journal) => journal ?? [])
  // The only member of a network sends its votes to nobody.
  if (votes.length === 0 && new Set(subject.nodes.map(({ cluster }) => cluster)).size > 1)
    missing.push('no node has logged a vote')
  const credentials = stored.flatMap((copy) => copy.credentials)
  const judgement = judge({
    height: subject.height,
    acknowledged: acknowledged ?? [],
    copies: [...served, ...stored],
    votes,
    isGenuine: voteVerifier(
      withChanges(
        subject.genesis,
        stored.flatMap((copy) => copy.changes),
      ),
      credentials,
    ),
    missing,
  })
  return { judgement, stored, votes }
}

async function readAcknowledged(file: string): Promise<Promised[]> {
  const promised: Promised[] = []
  for await (const line of createInterface({ input: createReadStream(file) })) promised.push(JSON.parse(line))
  return promised
}

function explain(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const cause = error.cause instanceof Error ? ` (${error.cause.message})` : ''
  return `${error.message}${cause}`
}
