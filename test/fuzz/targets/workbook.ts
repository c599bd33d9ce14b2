/** Workbooks. An input is an archive itself, or, since checksums would stop most changes, a format, a shared text and a sheet, one on each line. */
import { readWorkbook } from '../../../node-runtime/src/ledger-tools/input/workbook/read-workbook.ts'
import { sheetData, workbookOf } from '../../support/tables/workbook.ts'
import { checkTable } from '../tables.ts'
import { streamOf } from '../target.ts'

export const WORDS = [
  ...[
    't="s"',
    't="d"',
    't="b"',
    't="e"',
    't="str"',
    's="1"',
    'r="XFD9"',
    'hidden="1"',
    '<f>SUM(B1:B2)</f>',
    '<rPh>',
    '<![CDATA[',
  ],
  ...['&#x1F600;', '&amp;', '_x000D_', '1e308', '-1', '2958466', '[hh]:mm', 'yyyy-mm-dd', '0.00%', '0.0E+00', '"A"000'],
]

export function seeds() {
  const cells = [
    '<c s="1"><v>46086.5</v></c>',
    '<c t="s"><v>0</v></c>',
    '<c r="D2" t="d"><f>A1</f><v>2026-03-05</v></c>',
  ]
  const rows = sheetData(['No', 'A', 'B', 'C'], [1, ...cells])
  const sheet = `<cols><col min="2" max="2" hidden="1"/></cols>${rows}<mergeCell ref="B2:B3"/>`
  const small = sheetData(['No', 'A'], [1, cells[0]!])
  const texts = ['0.00', 'd.m.yyyy h:mm', 'h:mm', '000'].map((format) => `${format}\n<t>a</t>\n${small}`)
  return [...texts, `0%\n<r><t>a</t></r>\n${sheet}`, workbookOf({ sheets: { One: small } })]
}

export function check(input: Buffer): Promise<void> {
  const [format = '', text = '', ...sheet] = input.toString().split('\n')
  const isArchive = format.startsWith('PK')
  const bytes = isArchive ? input : workbookOf({ sheets: { One: sheet.join('\n') }, texts: [text], formats: [format] })
  return checkTable(input, (options) => readWorkbook('input.xlsx', 'zip', streamOf([bytes]), options))
}
