/** What `query`, `block`, `export` and `verify` share to prove from genesis. */

import assert from 'node:assert'
import { resolve } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import type { ClusterVote } from '@baton/shared/core/chain/blocks/cluster-votes'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { BatonClient } from '../../client/baton-client.ts'
import { loadReadingKey } from '../../client/key-files.ts'
import { nodeUrls } from '../../client/node-urls.ts'
import type { SavedProof, Statement, Subject } from '../../client/proof-file.ts'
import { genesisOf } from '../../client/sealed/readers.ts'

import { withNetwork } from '../../client/with-network.ts'
import { loadApplication } from '../../daemon/chain/application/load.ts'
import type { Opener } from '../../ledger-tools/opened.ts'
import { refuseExisting } from '../../platform/files/whole-output.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { APPLICATION_INTERFACE, type ApplicationModule } from '../../setup/application-module.ts'
import { parseDuration, printTime } from '../duration.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'

export type ReadOptions = Options['query']

/** Long enough to outlast a switch, short enough for a person who waits. */
const READ_RETRY_MS = 5_000

/** For what nodes say, unproven. @throws BatonError BAD_REQUEST for an option that needs `--genesis` */
export async function withReadingClient(
  { url, genesis, save, application, minHeight, maxAge, archive, ownerChanges }: ReadOptions,
  work: (client: () => BatonClient) => Promise<void>,
): Promise<void> {
  requireArchiveFor({ archive, ownerChanges })
  const proving = {
    '--save': save,
    '--application': application,
    '--min-height': minHeight,
    '--max-age': maxAge,
    '--archive': archive,
  }
  const [given] = Object.entries(proving).find(([, value]) => value !== undefined) ?? []
  if (genesis === undefined && given !== undefined) {
    throw new BatonError('BAD_REQUEST', `${given} is for a proven answer`, { remedy: 'add --genesis genesis.json' })
  }
  if (archive !== undefined) return work(() => assert.fail('what an archive proves needs no word of a node'))
  await withNetwork({ url, retryForMs: READ_RETRY_MS }, (client) => work(() => client))
}

/** @throws BatonError BAD_REQUEST */
export function requireArchiveFor({
  archive,
  ownerChanges,
}: Partial<Record<'archive' | 'ownerChanges', unknown>>): void {
  if (ownerChanges === undefined || archive !== undefined) return
  throw new BatonError('BAD_REQUEST', '--owner-changes is for an answer from an archive', {
    remedy: 'add --archive, or leave the option out',
  })
}

/** @throws BatonError GENESIS_INVALID, APPLICATION_INVALID */
export async function trusted(
  genesisFile: string,
  applicationFile?: string,
): Promise<{ readonly genesis: Genesis; readonly application?: ApplicationModule }> {
  const genesis = loadGenesis(genesisFile)
  if (applicationFile === undefined) return { genesis }
  const application = await loadApplication({ genesis, applicationFile: resolve(applicationFile) })
  return { genesis, application: { interface: APPLICATION_INTERFACE, create: () => application } }
}

/** Also saves the proof, and says on standard error at which height it holds. @throws BatonError as `BatonClient.proof`; CONFIG_INVALID when the file exists */
export async function prove(subject: Subject, genesisFile: string, options: ReadOptions): Promise<Statement['shows']> {
  const { save, minHeight, maxAge, archive } = options
  const fresh = {
    ...(minHeight === undefined ? {} : { minHeight }),
    ...(maxAge === undefined ? {} : { maxAgeMs: parseDuration('--max-age', maxAge) }),
  }
  const oldest = fresh.maxAgeMs === undefined ? null : Date.now() - fresh.maxAgeMs
  if (save !== undefined) refuseExisting(save, '--save')
  const ofNodes = (work: (client: BatonClient) => Promise<SavedProof>) =>
    withProvingClient({ ...options, genesis: genesisFile }, work)
  const { shows, text } = await (archive === undefined
    ? ofNodes((client) => client.proof(subject, fresh))
    : (await import('./from-archive.ts')).proveFromArchive(
        subject,
        { ...options, archive },
        loadGenesis(genesisFile),
        ofNodes,
        fresh,
      ))
  if (save !== undefined) writeNewFile(save, text, true)
  if (oldest !== null) printTime('--max-age', 'the state may date from', oldest, options)
  if (options.json !== true) {
    process.stderr.write(`proven ${whenOf(shows)}${save === undefined ? '' : `, and saved as ${save}`}\n`)
    for (const line of gapsIn({ subject, shows })) process.stderr.write(`not checked: ${line}\n`)
  }
  return shows
}

/** For a command that proves all that it reads. @throws BatonError as `trusted` and `checkNetwork` */
export async function withProvingClient<Result>(
  options: Pick<ReadOptions, 'url' | 'application'> & { readonly genesis: string },
  work: (client: BatonClient) => Promise<Result>,
): Promise<Result> {
  const trust = await trusted(options.genesis, options.application)
  return withNetwork({ url: options.url, ...trust, retryForMs: READ_RETRY_MS }, async (client) => {
    await checkNetwork(client, trust.genesis, options)
    return await work(client)
  })
}

/** Null without `--reading-key`. A node that names another genesis can only keep values from opening. @throws BatonError IDENTITY_INVALID */
export async function openerOf(
  client: () => BatonClient,
  { readingKey, genesis }: Pick<ReadOptions, 'readingKey' | 'genesis'>,
): Promise<Opener | null> {
  if (readingKey === undefined) return null
  const keys = await Promise.all(readingKey.map(loadReadingKey))
  return {
    keys,
    genesis: genesis === undefined ? await genesisOf(client()) : genesisHash(sha256, loadGenesis(genesis)),
  }
}

/** What a node, or the holder of a file, can leave out of a statement that still verifies. */
export function gapsIn({ subject, shows }: Statement): readonly string[] {
  const votes = (shows.votes ?? []) as readonly ClusterVote[]
  const unseen = votes.filter(({ signed }) => !signed).map(({ cluster }) => cluster)
  return [
    'history' in subject && 'whether "ownerChanges" has all changes of the owner; "writers" is the proven owner',
    'history' in subject && shows.next !== null && 'the older versions, which begin with the transaction "next"',
    unseen.length > 0 && `whether ${unseen.join(', ')} also signed: a proof needs only a quorum of the votes`,
  ].filter((line) => line !== false)
}

export function whenOf({ height, time }: Statement['shows']): string {
  return `at height ${height} (${isoDate(time)})`
}

/** The wrong file is the usual reason why nothing can be proven. Of several nodes, one that says so could be lying. @throws BatonError PROOF_INVALID */
export async function checkNetwork(client: BatonClient, genesis: Genesis, { url }: ReadOptions): Promise<void> {
  if (nodeUrls(url).length > 1) return
  const said = (await client.status({ retryForMs: READ_RETRY_MS })).genesis
  if (said === undefined || said === genesisHash(sha256, genesis)) return
  throw new BatonError('PROOF_INVALID', 'the node has another genesis document than the one of --genesis', {
    remedy: 'give genesis.json of its network, or ask a node of the network that you mean',
  })
}
