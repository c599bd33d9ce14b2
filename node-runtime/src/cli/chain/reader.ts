/** `baton reader`: reading keys, and who can open a sealed record. Everything that it reads is proven from genesis. */

import { resolve } from 'node:path'
import { readerName } from '../../client/action-fields.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import type { Subject } from '../../client/proof-file.ts'
import { isNotHere } from '../../client/retry.ts'
import { disclose as disclosureOf } from '../../client/sealed/disclosure.ts'
import { proveReader, publishReadingKey } from '../../client/sealed/readers.ts'
import { importReadingKey, loadReadingKey, newReadingKey } from '../../client/sealed/reading-key.ts'
import { resealRecord } from '../../client/sealed/records.ts'
import { refuseExisting } from '../../platform/files/whole-output.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { checked } from '../../platform/text/check-input.ts'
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
