import { whyNoText } from '../../platform/text/why-no-text.ts'

/** Null when the text was decoded correctly. @param line the line on which it begins, from 1 */
export function whyWrongEncoding(text: string, line: number, encoding: string): string | null {
  const why = whyNoText(text, encoding)
  if (why === null) return null
  const place = `line ${line + why.line - 1}, character ${why.character}`
  return `it ${why.what} (${place}): save the file as UTF-8, or name its encoding with --encoding, such as gbk, windows-1252 or utf-16le`
}
