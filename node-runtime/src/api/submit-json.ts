/** Reads submitted transactions from JSON. The cost of a body is bounded before it is parsed. Loaded at the first such request, with the schemas. */
import { fromBase64Url } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { z } from 'zod'
import { checkInput } from '../platform/text/check-input.ts'
import { ROUTES } from './route-table.ts'
import type { BodyFormat } from './submit-body.ts'

export const JSON_BODY: BodyFormat = {
  single: (body) => fromText(read(body, ROUTES['POST /v1/transactions'].body.json).signed),
  *batch(body) {
    const list: Uint8Array[] = []
    for (const text of read(body, ROUTES['POST /v1/transactions/batch'].body.json).signed) {
      list.push(fromText(text))
      yield
    }
    return list
  },
}

function read<Body>(body: Uint8Array, schema: z.ZodType<Body>): Body {
  const checked = checkInput(schema, parseJson(body), 'body')
  if (checked.ok) return checked.value
  throw new BatonError('BAD_REQUEST', `${checked.field}: ${checked.why}`, {
    remedy: 'post the signed bytes as application/cbor, or {"signed": "base64url"} as JSON, with a list for a batch',
  })
}

function fromText(signed: string): Uint8Array {
  const bytes = fromBase64Url(signed)
  if (bytes === null) throw new BatonError('TRANSACTION_MALFORMED', '"signed" is not unpadded base64url')
  return bytes
}

function parseJson(body: Uint8Array): unknown {
  const text = Buffer.from(body.buffer, body.byteOffset, body.byteLength)
  if (hasMoreMarks(text, LIMITS.jsonMarks)) {
    throw new BatonError('BAD_REQUEST', `the JSON has more than ${LIMITS.jsonMarks} values`, {
      remedy: `send only the field "signed", with at most ${LIMITS.batchTransactions} transactions`,
    })
  }
  try {
    return JSON.parse(text.toString('utf8'))
  } catch {
    throw new BatonError('BAD_REQUEST', 'the body is not JSON', {
      remedy: 'post the signed bytes with content-type application/cbor, or {"signed": "base64url"} as JSON',
    })
  }
}

/** Bounds the number of values: each JSON value except the first follows one of these characters, which base64url does not contain. */
function hasMoreMarks(text: Buffer, limit: number): boolean {
  let left = limit
  for (const mark of [',', '[', '{']) {
    for (let at = text.indexOf(mark); at !== -1; at = text.indexOf(mark, at + 1)) if (left-- === 0) return true
  }
  return false
}
