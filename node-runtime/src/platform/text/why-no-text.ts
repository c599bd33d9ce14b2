export interface WrongPlace {
  /** Both from 1. */
  readonly line: number
  readonly character: number
  /** `is not valid UTF-8` */
  readonly what: string
}

/** Finds the first character that shows a wrong encoding. @param encoding with which `text` was decoded, by `Decoder` */
export function whyNoText(text: string, encoding = 'utf-8'): WrongPlace | null {
  if (!text.isWellFormed()) {
    return { ...placeOf(text, /\p{Surrogate}/u.exec(text)!.index), what: `is not valid ${encoding.toUpperCase()}` }
  }
  const at = text.indexOf('\0')
  return at < 0 ? null : { ...placeOf(text, at), what: 'has NUL characters, like UTF-16 without a byte order mark' }
}

function placeOf(text: string, at: number): Pick<WrongPlace, 'line' | 'character'> {
  const lines = text.slice(0, at).split(/\r\n|\n|\r/)
  return { line: lines.length, character: lines.at(-1)!.length + 1 }
}
