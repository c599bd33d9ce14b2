/** `baton reader`: reading keys, and who can open a sealed record. Everything that it reads is proven from genesis. */

import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { readerName } from '../../client/action-fields.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { loadReadingKey } from '../../client/key-files.ts'
import type { Subject } from '../../client/proof-file.ts'
import { isNotHere } from '../../client/retry.ts'
import { disclose as disclosureOf } from '../../client/sealed/disclosure.ts'
import { proveReader, publishReadingKey } from '../../client/sealed/readers.ts'
import { importReadingKey, newReadingKey } from '../../client/sealed/reading-key.ts'
import { checkedChange, resealRecord } from '../../client/sealed/records.ts'
import { resealAll } from '../../ledger-tools/reseal-all.ts'
import { refuseExisting } from '../../platform/files/whole-output.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { checked } from '../../platform/text/check-input.ts'
import { oneLine } from '../../platform/text/inert.ts'
import { loadGenesis } from '../genesis-option.ts'
import { clientKeyOf } from './client-key.ts'
import type { Options } from './commands.ts'
import { withProvingClient } from './proving.ts'

export async function create({ out, json }: Options['reader']['create']): Promise<void> {
  const [file, text] = [resolve(out), newReadingKey()]
  writeNewFile(file, text, true)
  const { publicKey } = await importReadingKey(text)
  if (json) return printJson({ file, readingKey: publicKey })
  print(`${file} written (mode 0600). Keep a copy: what is sealed for a lost key does not open.`)
  print(`reading key: ${publicKey}`)
}

export async function publish(file: string, options: Options['reader']['publish']): Promise<void> {
  const key = await loadReadingKey(file)
  const pair = await clientKeyOf(options)
  const { label } = options
  const published = await withProvingClient(options, (client) => publishReadingKey(client, pair, key, { label }))
  if (options.json) return printJson(published)
  print(`Published as version ${published.version}. Give writers this name of the reader: ${published.reader}`)
  if (published.version > 1) print('Keep the earlier reading keys: records that were sealed for them still need them.')
}

export async function show(name: string, options: Options['reader']['show']): Promise<void> {
  const reader = checked(readerName, name, 'reader')
  const proven = await withProvingClient(options, (client) => proveReader(client, reader))
  if (options.json) return printJson(proven)
  print(
    `${reader} has the reading key ${proven.readingKey} (version ${proven.version}, proven at height ${proven.height})`,
  )
}

export async function reseal(record: string, options: Options['reader']['reseal']): Promise<void> {
  const [add, remove] = (['add', 'remove'] as const).map((name) =>
    options[name]?.map((reader) => checked(readerName, reader, `--${name}`)),
  )
  const keys = await Promise.all(options.readingKey.map(loadReadingKey))
  const pair = await clientKeyOf(options)
  if (options.all) {
    const change = checkedChange({ add, remove })
    return withProvingClient(options, (client) => report(resealAll(client, pair, record, keys, change), options))
  }
  const done = await withProvingClient(options, (client) => resealRecord(client, pair, record, keys, { add, remove }))
  if (options.json) return printJson({ key: record, ...done })
  if (done.proposedUntil !== undefined) {
    print(
      `Several writers must sign ${record}, so version ${done.version} is proposed. Up to block ${done.proposedUntil}, the others approve it with this line for baton submit:`,
    )
    return print(JSON.stringify({ approve: { proposal: done.transaction } }))
  }
  const already = done.transaction === null ? ' already' : ''
  print(`Version ${done.version} of ${record} is${already} sealed for the present keys of ${done.readers.join(', ')}.`)
  if (remove !== undefined) print('A reader that was removed can still open the earlier versions, with the same text.')
}

/** Standard output has only the lines that other writers submit, or with `--json` one object for each record. */
async function report(rounds: ReturnType<typeof resealAll>, { json }: Options['reader']['reseal']): Promise<void> {
  const counts = { resealed: 0, proposed: 0, unchanged: 0, failed: 0 }
  const proposals = new Set<string>()
  const say = (line: string) => json || process.stderr.write(`${oneLine(line)}\n`)
  for await (const outcomes of rounds) {
    for (const outcome of outcomes) {
      counts[outcome.state]++
      if (json) printJson(outcome)
      else if (outcome.state === 'failed') say(`failed  ${outcome.key}: ${outcome.why}`)
      else if (outcome.state === 'proposed' && !proposals.has(outcome.transaction)) {
        proposals.add(outcome.transaction)
        print(JSON.stringify({ approve: { proposal: outcome.transaction } }))
      }
    }
    say(
      `${counts.resealed} resealed, ${counts.proposed} proposed, ${counts.unchanged} unchanged, ${counts.failed} failed`,
    )
  }
  if (proposals.size > 0) say('The other writers approve with the lines on standard output, through baton submit.')
  if (counts.failed > 0) {
    throw new BatonError('TRANSACTION_REJECTED', `${counts.failed} records are not resealed`, {
      remedy: 'remove the cause that each names, and repeat the command: it skips what is done',
    })
  }
  if (counts.resealed + counts.proposed + counts.unchanged > 0) return
  throw new BatonError('NOT_FOUND', 'no record whose key begins so is sealed for these reading keys', {
    remedy: 'check the prefix, and give the earlier reading keys too',
  })
}

export async function disclose(record: string, options: Options['reader']['disclose']): Promise<void> {
  const { out, recordVersion: version, archive } = options
  refuseExisting(out)
  const keys = await Promise.all(options.readingKey.map(loadReadingKey))
  const proofFrom = (client: BatonClient) => (subject: Subject) =>
    client.proof(subject).catch(async (error: unknown) => {
      if (archive === undefined || !isNotHere(error)) throw error
      const { proveFromArchive } = await import('./from-archive.ts')
      return proveFromArchive(subject, { archive }, loadGenesis(options.genesis), (work) => work(client), {})
    })
  const text = await withProvingClient(options, (client) =>
    disclosureOf(client, record, keys, { version }, proofFrom(client)),
  )
  writeNewFile(out, text, true)
  if (options.json) printJson({ key: record, file: out })
  else
    print(
      `${out} has the text of ${record} with its proof, and no key. It is not encrypted. \`baton verify\` checks it.`,
    )
}
