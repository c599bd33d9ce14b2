/** Tells from its first bytes whether a file is text or a workbook. Its name may say otherwise. */
import { BatonError } from '@baton/shared/base/errors'

/** Enough to tell the kinds apart. */
export const KIND_BYTES = 8
export const SAVE_AS = 'open it in a spreadsheet program, and save it as .xlsx or as CSV in UTF-8'

const OTHERS: readonly (readonly [RegExp, string, string])[] = [
  [/^%PDF-/, 'a PDF document', 'export the table as .xlsx or as CSV'],
  [
    /^(?:[^ -\xFF]\x8B[^ -\xFF]|7z\xBC\xAF|Rar![^ -\xFF])/,
    'a compressed archive',
    'unpack it, and submit the file in it',
  ],
  [
    /^(?:\xEF\xBB\xBF)?\s*<(?:\?xml|!doctype|html|table|meta|head>|body|style|workbook)/i,
    'an HTML or XML document',
    SAVE_AS,
  ],
]

/** `office`: the container of `.xls` files and of encrypted workbooks. @throws BatonError BAD_REQUEST for other known formats */
export function kindOf(name: string, start: Buffer): 'text' | 'zip' | 'office' {
  const text = start.toString('latin1', 0, 256)
  if (text.startsWith('PK\x03\x04') || text.startsWith('PK\x05\x06')) return 'zip'
  if (text.startsWith('\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1')) return 'office'
  const other = OTHERS.find(([pattern]) => pattern.test(text))
  if (other === undefined) return 'text'
  throw new BatonError('BAD_REQUEST', `${name} is ${other[1]}, and neither CSV, .xlsx nor JSON`, { remedy: other[2] })
}
