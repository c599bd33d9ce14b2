/** The transactions to submit: unsigned actions as JSON lines, from a file, from standard input or from the sample of Baton. */

import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { BatonError } from '@baton/shared/base/errors'
import { failure } from '@baton/shared/base/result'
import type { Action } from '@baton/shared/core/chain/types'
import { parseAction } from '../../../client/action.ts'
import { nameOf } from '../../../ledger-tools/input/input-line.ts'
import { readLines } from '../../../ledger-tools/input/lines.ts'
import { makeReceivables } from './receivables.ts'

/** The lines are counted before the start, so that each fault can happen while enough of them are unsubmitted. */
export interface Input {
  readonly count: number
  actions(): AsyncIterable<Action>
}

/**
 * Checks every line of `from`. Standard input (`-`) is copied to `folder`, so that it can be read again.
 * @throws BatonError BAD_REQUEST naming the first invalid line; CONFIG_UNREADABLE
 */
export async function openInput(
  from: string,
  folder: string,
  encoding?: string,
  stdin: Readable = process.stdin,
): Promise<Input> {
  const file = from === '-' ? join(folder, 'input.jsonl') : from
  if (from === '-') await copy(stdin, file)
  let count = 0
  for await (const _ of readActions(file, encoding)) count += 1
  if (count === 0) throw new BatonError('BAD_REQUEST', `${from} has no transactions`, { remedy: FORMAT })
  return { count, actions: () => readActions(file, encoding) }
}

export function openSample(folder: string): Promise<Input> {
  return openInput('-', folder, undefined, Readable.from([`${makeReceivables().join('\n')}\n`]))
}

const FORMAT = 'give one action per line: {"put":{"key":"…","value":"…","ifVersion":0}}'

async function* readActions(file: string, encoding?: string): AsyncGenerator<Action> {
  for await (const line of readLines(file, { encoding })) {
    const action = line.wrong === undefined ? parseAction(line.text) : failure('BAD_REQUEST', line.wrong)
    if (!action.ok) {
      throw new BatonError('BAD_REQUEST', `${file}, ${nameOf(line)}: ${action.why}`, { remedy: FORMAT })
    }
    yield action.value
  }
}

/** Repeats the input until it has `count` lines. Each further round has its own keys, because each line expects the version that an earlier line has written. */
export function repeatInput(input: Input, count: number): Input {
  return {
    count,
    async *actions() {
      for (let round = 1, left = count; ; round += 1) {
        for await (const action of input.actions()) {
          if (left-- === 0) return
          yield action.kind === 'put' && round > 1 ? { ...action, key: `${action.key}/round-${round}` } : action
        }
      }
    },
  }
}

async function copy(from: Readable, file: string): Promise<void> {
  const to = createWriteStream(file)
  from.pipe(to)
  await once(to, 'finish')
}

/** Actions with the same ordering key must be executed in the order of their lines. All others are independent. */
export function orderingKey(action: Action): string {
  if (action.kind === 'put') return `record ${action.key}`
  return action.kind === 'transfer' ? 'transfers' : 'mints'
}
