/** The encodings of users' files against `TextDecoder`, and the parsers of single words and cells. */
import assert from 'node:assert/strict'
import { formatAccount, parseAccount } from '@baton/shared/base/codec/account'
import type { PublicKey } from '@baton/shared/base/ids'
import { limitInPage } from '@baton/shared/base/platform-limit'
import { formatSchema, inMinorUnits, plain } from '../../../node-runtime/src/ledger-tools/input/table/format.ts'
import { isValue } from '../../../node-runtime/src/ledger-tools/input/table/loose-number.ts'
import { parseTemplate } from '../../../node-runtime/src/ledger-tools/input/table/template.ts'
import { formatAddress, parseAddress } from '../../../node-runtime/src/platform/sockets/address.ts'
import { Decoder } from '../../../node-runtime/src/platform/text/decoder.ts'
import { readDuration } from '../../../node-runtime/src/platform/text/duration.ts'
import { piecesOf } from '../target.ts'

export const WORDS = ['baton1', 'YYYY', 'MM', 'DD', '234', '56', '€', '年', '（', '{{', '::1', 'Error ', '😀']

export function seeds() {
  const account = formatAccount('ypOsFwUYcHHWe4PH_w7-gQjo7EUwV113JoeTM9vavnw' as PublicKey)
  const utf16 = Buffer.from('\ufeffé😀', 'utf16le')
  const cells = ['1.234,56 €\n(1.000,5) €', 'DD.MM.YYYY\n5.3.2026 00:00']
  return [account, '[::1]:7100', '15m', 'r/{No {1}}/{{', ...cells, '\ufeffé😀', utf16, Buffer.from(utf16).swap16()]
}

export function check(input: Buffer): void {
  checkDecoder(input)
  const text = input.toString()
  const account = parseAccount(text)
  if (account.ok) assert.deepEqual(parseAccount(formatAccount(account.value)), account)
  const address = parseAddress(text)
  if (address !== null) assert.deepEqual(parseAddress(formatAddress(address)), address)
  assert.ok(Number.isSafeInteger(readDuration(text) ?? 0))
  for (const read of [parseTemplate, limitInPage, isValue]) read(text)
  const [form = '', cell = ''] = text.split('\n')
  const date = formatSchema.safeParse({ date: form }).data?.read(plain(cell))
  if (date?.ok) assert.match(date.value, /^\d{4}-\d\d-\d\d$/)
  const number = formatSchema.safeParse({ number: form }).data?.read(plain(cell))
  if (number?.ok) inMinorUnits(number.value, 2)
}

/** Text is decoded exactly, and what is no text never becomes text. */
function checkDecoder(input: Buffer): void {
  const decoder = new Decoder()
  const text = `${piecesOf(input)
    .map((piece) => decoder.write(piece))
    .join('')}${decoder.end()}`
  assert.equal(text.isWellFormed() ? text : null, strictly(input, decoder.encoding))
}

function strictly(input: Buffer, encoding: string): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(input)
  } catch {
    return null
  }
}
