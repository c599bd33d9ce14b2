import { isJsonTooHeavy } from '@baton/shared/base/json-text'

/** Null if the text is not JSON, or has too many values or levels (LM10). */
export function jsonIn(text: string): unknown {
  if (isJsonTooHeavy(text)) return null
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}
