/** Reads a line of input: what it asks for, and which lines it depends on. */
import { fromBase64Url } from '@baton/shared/base/crypto/bytes'
import { LIMITS } from '@baton/shared/base/limits'
import { failure, type Result, success } from '@baton/shared/base/result'
import { type AnyAction, isToSeal, readActions, sealsIn } from '../../client/action.ts'
import { whyTooLarge } from '../../client/sealed/envelope.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { lookAlikeIn } from '../../platform/text/look-alike.ts'
import type { InputLine } from '../input/input-line.ts'

export type LineContent =
  | { readonly kind: 'actions'; readonly actions: readonly AnyAction[] }
  | { readonly kind: 'signed'; readonly bytes: Uint8Array }

/** Parses an action such as `{"put":{…}}`, several as `{"all":[…]}`, or `{"signed":"base64url"}`. Fails with BAD_REQUEST; never throws. */
export function readLine({ text, wrong, sealFor }: Pick<InputLine, 'text' | 'wrong' | 'sealFor'>): Result<LineContent> {
  if (wrong !== undefined) return failure('BAD_REQUEST', wrong)
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (error) {
    return failure('BAD_REQUEST', whyNotJson(text, error))
  }
  const signed = (value as { signed?: unknown } | null)?.signed
  if (typeof signed === 'string') {
    if (sealFor !== undefined) return failure('BAD_REQUEST', 'it is signed already, so --seal-for cannot seal it')
    const bytes = fromBase64Url(signed)
    return bytes === null || bytes.length <= 64
      ? failure('BAD_REQUEST', '"signed" is not a signed transaction in base64url')
      : success({ kind: 'signed', bytes })
  }
  const actions = readActions(value, text)
  if (!actions.ok) return actions
  if (sealFor === undefined) return success({ kind: 'actions', actions: actions.value })
  const sealed = actions.value.map((action) => withReaders(action, sealFor))
  for (const { key, value: secret, readers } of sealsIn(sealed)) {
    if (readers.length > LIMITS.sealedReaders)
      return failure('BAD_REQUEST', `it has more than ${LIMITS.sealedReaders} readers`)
    const why = whyTooLarge(key, secret, readers)
    if (why !== null) return failure('BAD_REQUEST', `the value ${why}`)
  }
  return success({ kind: 'actions', actions: sealed })
}

function withReaders<Action extends AnyAction>(action: Action, readers: readonly string[]): Action {
  if (action.kind === 'propose') return { ...action, actions: action.actions.map((one) => withReaders(one, readers)) }
  if (action.kind !== 'put') return action
  return { ...action, readers: [...new Set([...(isToSeal(action) ? action.readers : []), ...readers])] }
}

function whyNotJson(text: string, error: unknown): string {
  if (/^\s*(?:\/\/|\/\*|#|```)/.test(text)) return 'not JSON, which has no comments and no Markdown: remove the line'
  const comma = /^(.*\})\s*,\s*$/s.exec(text)?.[1]
  if (comma !== undefined && jsonIn(comma) !== null) {
    return 'a comma follows the object: remove it, or put [ before the first line and ] after the last one'
  }
  const { message } = error as SyntaxError
  const at = Number(/at position (\d+)/.exec(message)?.[1] ?? Number.NaN)
  if (/^[}\]]/.test(text.slice(at)) && /,\s*$/.test(text.slice(0, at))) {
    return `not JSON: there is a comma too many before character ${at + 1}: remove it`
  }
  return `not JSON: ${lookAlikeIn(text) ?? message}`
}

/** Returns keys: lines that share one are submitted in order, others concurrently (CLI6). */
export function ordersOf({
  line,
  content,
}: {
  readonly line: InputLine
  readonly content: LineContent
}): readonly string[] {
  if (content.kind === 'signed') return [`line ${line.order}`]
  const orders = content.actions.map((action) =>
    WITH_RECORD.has(action.kind) ? `record ${(action as { key: string }).key}` : 'account',
  )
  return [...new Set(orders)]
}

/** All other actions depend on accounts, or on who may do what. */
const WITH_RECORD: ReadonlySet<AnyAction['kind']> = new Set(['put', 'give', 'countersign', 'require'])
