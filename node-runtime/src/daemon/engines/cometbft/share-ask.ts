/** SH2: the master forwards CometBFT's request unchanged to the holders of shares, and each holder parses it itself. */

import { LIMITS } from '@baton/shared/base/limits'
import type { ReadAsk } from '@baton/shared/core/mastership/signer/shares/ports'
import type { EngineAsk } from '@baton/shared/formats/share-messages'
import { readAsk, wantedTexts } from './privval.ts'

export function engineAskOf(request: Uint8Array, date: Uint8Array, skipsExtension = false): EngineAsk {
  return { bytes: Buffer.from(request).toString('base64'), date: Buffer.from(date).toString('base64'), skipsExtension }
}

export function readEngineAsk(ask: EngineAsk): ReadAsk | string {
  const date = Buffer.from(ask.date, 'base64')
  try {
    const read = readAsk(Buffer.from(ask.bytes, 'base64'))
    if (read.ask !== 'sign' || date.length > LIMITS.signDateBytes) return 'that is no vote or proposal'
    const { date: _, ...request } = read.request
    const texts = wantedTexts({ texts: read.texts, skipsExtension: ask.skipsExtension === true }, date)
    return { request: { ...request, chain: read.chain }, texts }
  } catch (error) {
    return `the request cannot be read: ${(error as Error).message}`
  }
}
