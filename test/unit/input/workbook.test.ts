import { gzipSync } from 'node:zlib'
import { LIMITS } from '@baton/shared/base/limits'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { tableReader } from '../../support/tables/table-reader.ts'
import { type Book, type Part, partsOf, sheetData, workbookOf, zipOf } from '../../support/tables/workbook.ts'

const { mapped, read } = tableReader('book.xlsx')
const NAMES = ['No', 'Cell']
const sheet = (text: string, more: Partial<Book> = {}) => workbookOf({ sheets: { One: text }, ...more })

/** The text that a cell gets, or why it gets none. */
async function textOf(cell: string, more: Partial<Book> = {}, columns = {}): Promise<string> {
  const mapping = mapped({ columns, put: { key: '{No}', value: '{Cell}' } })
  const [line] = await read(sheet(sheetData(NAMES, ['k', cell]), more), mapping)
  return line!.replace(/^2(?: k |: )/, '')
}

const styled = (value: number | string) => `<c s="1"><v>${value}</v></c>`

describe('cells', () => {
  test.each([
    [1234.5, 0, '1234.5'],
    [1234.5, '#,##0.00 "€"', '1234.50'],
    [-1234.5, 40, '-1234.50'],
    [0.1 + 0.2, 0, '0.3'],
    [100.3 - 100, 2, '0.30'],
    ['1E-7', 11, '0.0000001'],
    [123456789012345, 0, '123456789012345'],
    [123, '00000', '00123'],
    [7, '"AR-"000', 'AR-007'],
    [0.075, 10, '7.50%'],
    [46086, 14, '2026-03-05'],
    [46086, 31, '2026-03-05'],
    [46086, '[$-407]d. mmmm yyyy;@', '2026-03-05'],
    [46086.9999999999, 22, '2026-03-06 00:00:00'],
    [0.75, 20, '18:00:00'],
  ])('[CLI15] %s in the format %s is %s', async (value, format, text) => {
    expect(await textOf(styled(value), { formats: [format] })).toBe(text)
  })

  test.each(['1', 'true'])('[CLI15] dates count from 1904 with date1904="%s"', async (flag) => {
    const properties = `<workbookPr date1904="${flag}"/>`
    expect(await textOf(styled(44624), { formats: [14], properties })).toBe('2026-03-05')
  })

  test.each([
    ['<c t="s"><v>0</v></c>', '東京 & 😀\r_x000D_'],
    ['<x:c t="inlineStr"><x:is><x:t><![CDATA[a<b]]></x:t></x:is></x:c>', 'a<b'],
    ['<c t="b"><v>1</v></c>', 'TRUE'],
    ['<c t="d"><v>2026-03-05T00:00:00Z</v></c>', '2026-03-05'],
    ['<c><f>1+1</f><v>2</v></c>', '2'],
    ['<c t="str"><f>""</f><v></v></c>', ''],
  ])('[CLI15] %s is %j', async (cell, text) => {
    const texts = ['<r><t>東京</t></r><r><t> &amp; &#128512;_x000D__x005F_x000D_</t></r><rPh><t>トウキョウ</t></rPh>']
    expect(await textOf(cell, { texts })).toBe(text)
  })

  test.each([
    ['<c t="e"><f>1/0</f><v>#DIV/0!</v></c>', 'is an error of a spreadsheet'],
    ['<c><f>1+1</f><v/></c>', 'is a formula that was never calculated'],
    ['<c><f>1+1</f><v>0</v></c>', 'is a formula that was never calculated'],
    ['<c><v>1.1010120260101E+17</v></c>', 'of which a spreadsheet keeps 15 digits'],
    [styled(0), 'has the format of a date, but is no day'],
  ])('[CLI14, CLI15] %s is in doubt', async (cell, why) => {
    expect(await textOf(cell, { formats: [14], properties: '<calcPr fullCalcOnLoad="1"/>' })).toContain(why)
  })

  test('[CLI15] numbers and dates fit every form of a mapping, and text must have that form', async () => {
    const number = { Cell: { number: '1.234,56', minorUnits: 2 } }
    expect(await textOf(styled(1.25), { formats: ['0.000'] }, number)).toBe('125')
    expect(await textOf('1.250', {}, number)).toBe('125000')
    expect(await textOf(styled(1.255), { formats: ['0.000'] }, number)).toContain('more than 2 decimals')
    const date = { Cell: { date: 'DD.MM.YYYY' } }
    expect(await textOf(styled(46086), { formats: [22] }, date)).toBe('2026-03-05')
    expect(await textOf(styled(46086.5), { formats: [22] }, date)).toContain('it has a time of day')
    expect(await textOf(styled(46086), {}, date)).toContain('it is not a date')
  })
})

describe('rows and sheets', () => {
  test('[CLI15] rows have the numbers of the sheet, and a sum below them is left out also without its result', async () => {
    const total = ['Total', '<c r="B7"><f>SUM(B5:B6)</f></c>']
    const text = sheetData(['Open items'], '<row r="3"/>', NAMES, ['A-1', 5], ['A-2', '<c r="C6"><v>7</v></c>'], total)
    expect(await read(sheet(text))).toEqual([
      '5 r/A-1 {"No":"A-1","Cell":"5"}',
      '6 r/A-2 {"No":"A-2","Cell":"","column 3":"7"}',
      '7 left out: a row of totals',
    ])
  })

  test('[CLI14, CLI15] what is hidden is signed only if the user accepts it', async () => {
    const rows = sheet(sheetData(NAMES, '<row hidden="true"><c><v>1</v></c></row>', [2]))
    expect((await read(rows))[0]).toContain('2: the row is hidden or filtered out')
    expect((await read(rows, 'r/{No}', { accept: ['hidden'] }))[0]).toContain('2 r/1 ')
    expect((await read(rows, 'r/{No}', { skips: (row) => row.isHidden === true }))[0]).toContain('2 left out')
    const columns = sheet(`<cols><col min="2" max="16384" hidden="1"/></cols>${sheetData(NAMES, [1, 'margin'])}`)
    expect((await read(columns))[0]).toContain('the column "Cell" is hidden')
    expect(await read(columns, mapped({ put: { key: '{No}', value: 'x' } }))).toEqual(['2 1 x'])
  })

  test('[CLI14, CLI15] a merged text stands in each of its rows; a merged number or key would count twice', async () => {
    const merged = (range: string, ...rows: (string | number)[][]) =>
      read(sheet(`${sheetData(NAMES, ...rows)}<mergeCells><mergeCell ref="${range}"/></mergeCells>`))
    expect((await merged('B2:B3', [1, 'a'], [2, 'covered']))[1]).toBe('3 r/2 {"No":"2","Cell":"a"}')
    expect((await merged('B2:B3', [1, 500], [2]))[1]).toContain('"Cell" is "500", which is merged with the cell above')
    expect((await merged('A2:A3', ['k', 'a'], ['', 'b']))[1]).toContain('"No" is "k", which is merged')
    expect(await merged('A1:A2', ['', 'net'], ['k', 1])).toEqual(['3 r/k {"No":"k","net":"1"}'])
    expect(await merged('A2:XFD1048576', ['k'], [''])).toHaveLength(1)
  })

  test('[CLI15] the one visible sheet with the columns is read; among several, the user chooses', async () => {
    const table = (key: string) => sheetData(NAMES, [key])
    const sheets = { Cover: sheetData(['Report']), March: table('m'), '.old': table('o') }
    expect((await read(workbookOf({ sheets })))[0]).toContain('the hidden sheet ".old" has the columns too')
    expect((await read(workbookOf({ sheets }), 'r/{No}', { accept: ['sheets'] }))[0]).toContain('r/m')
    const two = workbookOf({ sheets: { ...sheets, April: table('a') } })
    await expect(read(two)).rejects.toThrow('have the columns; choose among "March", "April"')
    expect((await read(two, 'r/{No}', { sheet: 'april' }))[0]).toContain('r/a')
    await expect(read(two, 'r/{No}', { sheet: 'May' })).rejects.toThrow('has no sheet "May"')
    await expect(read(two, null)).rejects.toThrow('the columns of its sheet "March" are "No", "Cell"')
  })
})

describe('files that are refused', () => {
  const parts = partsOf({ sheets: { One: sheetData(NAMES, ['A-1', 5], ['A-2', 'x']) } })
  const withSheet = (change: Partial<Part>) => zipOf([...parts.slice(0, -1), { ...parts.at(-1)!, ...change }])
  const office = (stream: string) =>
    Buffer.concat([Buffer.from('d0cf11e0a1b11ae1', 'hex'), Buffer.from(stream, 'utf16le')])
  const merges = '<mergeCell ref="C2:C9999"/>'.repeat(10_000)

  test.each([
    ['Office 97 to 2003 (.xls)', office('Workbook')],
    ['is encrypted', office('EncryptedPackage')],
    ['(.ods)', zipOf([{ name: 'content.xml', text: '' }])],
    ['(.xlsb)', zipOf([{ name: 'xl/workbook.bin', text: '' }])],
    ['but no workbook', zipOf([{ name: 'table.csv', text: 'No\n1\n' }])],
    ['a compressed archive', gzipSync('No\n1\n')],
    ['an HTML or XML document', Buffer.from('<html><table><tr><td>No')],
    ['its end is missing', zipOf(parts).subarray(0, -30)],
    ['when it is unpacked', withSheet({ size: LIMITS.workbookUnpackedBytes })],
    ['too many bytes', withSheet({ size: 10 })],
    ['checksum', withSheet({ checksum: 1 })],
    ['is not XML', withSheet({ text: parts.at(-1)!.text.slice(0, -12) })],
    ['its rows are not in order', sheet(sheetData(NAMES, '<row r="1"/>'))],
    ['a text that it does not have', sheet(sheetData(NAMES, ['<c t="s"><v>3</v></c>']))],
    ['more than 20,000,000 cells', sheet(sheetData(NAMES, '<row/>'.repeat(2_001)) + merges)],
  ])('[CLI15] %s', async (why, bytes) => {
    await expect(read(bytes)).rejects.toMatchObject({ code: 'BAD_REQUEST', message: expect.stringContaining(why) })
  })

  test('[CLI15] a workbook with a changed byte is refused, or read as before', async () => {
    const bytes = zipOf(parts)
    const expected = await read(bytes)
    await fc.assert(
      fc.property(fc.nat(bytes.length - 1), fc.integer({ min: 1, max: 255 }), async (at, bits) => {
        const changed = Buffer.from(bytes)
        changed[at]! ^= bits
        await read(changed).then(
          (found) => expect(found).toEqual(expected),
          (error) => expect(error).toMatchObject({ code: 'BAD_REQUEST' }),
        )
      }),
      { seed: seedOr(1) },
    )
  })
})
