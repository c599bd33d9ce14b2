import { writeFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { LIMITS } from '@baton/shared/base/limits'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { readLines } from '../../../node-runtime/src/ledger-tools/input/lines.ts'
import { CsvRows } from '../../../node-runtime/src/ledger-tools/input/table/csv-rows.ts'
import { recordMapping } from '../../../node-runtime/src/ledger-tools/input/table/mapping.ts'
import { readCsv } from '../../../node-runtime/src/ledger-tools/input/table/read-csv.ts'
import { seedOr } from '../../checks/seed.ts'
import { tableReader } from '../../support/tables/table-reader.ts'

const { file, mapped, read } = tableReader('invoices.csv')

describe('files as people save them', () => {
  const expected = ['2 r/1 {"No":"1","Name":"Süd; \\"AG\\""}', '3 r/2 {"No":"2","Name":""}']

  test.each([
    ['semicolons', 'No;Name\n1;"Süd; ""AG"""\n2;\n'],
    ['commas, CRLF, a byte order mark, no line end at the end', '\uFEFFNo,Name\r\n1,"Süd; ""AG"""\r\n2,'],
    ['tabs, CR, and a quotation mark inside a text', 'No\tName\r1\tSüd; "AG"\r2\t\r'],
    [
      'spaces around quotation marks, and empty rows and columns at the end',
      'No, "Name" ,,\n1, "Süd; ""AG""" ,,\n2,,,\n,,,\n\n',
    ],
  ])('[CLI13] %s', async (_, text) => {
    expect(await read(text)).toEqual(expected)
  })

  test('[CLI13] `sep=` names the separator, and a title may stand above the names', async () => {
    expect(await read('sep=^\r\nNo^a;b,c\r\n1^x\r\n')).toEqual(['3 r/1 {"No":"1","a;b,c":"x"}'])
    expect(await read('Open items, all\n\nas of today;;\nNo;Name;\n1;x;\n')).toEqual(['5 r/1 {"No":"1","Name":"x"}'])
  })

  test('[CLI13] a text with line ends keeps the line numbers right', async () => {
    expect(await read('No,Name\r\n1,"a\r\nb\n"\r\n\r\n2,x\r\n,y\r\n')).toEqual([
      '2 r/1 {"No":"1","Name":"a\\r\\nb\\n"}',
      '6 r/2 {"No":"2","Name":"x"}',
      '7: "No" is empty, and the key needs it',
    ])
  })

  test('[CLI13] names in any script, repeated, over two lines, with braces, or missing', async () => {
    const header = '发票 号码,"Amount\n{EUR}",Amount,Amount,,10\n'
    expect(await read(`${header}7,1,2,3,4,5\n8,,,,,\n`, '{发票 号码}/{Amount {EUR}}{{x}}/{column 5}')).toEqual([
      '3 7/1{x}/4 {"发票 号码":"7","Amount {EUR}":"1","Amount":"2","Amount (2)":"3","column 5":"4","10":"5"}',
      '4: "Amount {EUR}" is empty, and the key needs it',
    ])
  })

  test('[CLI13, TXT1] other encodings by name; a wrong one is reported, never stored', async () => {
    const latin = Buffer.from('No;Name\n1;a\n2;Süd\n', 'latin1')
    expect(await read(latin, 'r/{No}', { encoding: 'windows-1252' })).toEqual([
      '2 r/1 {"No":"1","Name":"a"}',
      '3 r/2 {"No":"2","Name":"Süd"}',
    ])
    expect((await read(latin))[1]).toContain('3: it is not valid UTF-8 (line 3, character 4): save the file as UTF-8')
    const names = Buffer.from('No;Größe\n1;a\n', 'latin1')
    await expect(read(names)).rejects.toThrow(
      'the names of the columns cannot be read: it is not valid UTF-8 (line 1, character 6)',
    )
    expect(await read(Buffer.from('\uFEFFNo\tx\n1\tü\n', 'utf16le'))).toEqual(['2 r/1 {"No":"1","x":"ü"}'])
  })
})

describe('what is wrong in a row', () => {
  test('[CLI13] a missing quotation mark is found where it is, and nothing after it may be submitted', async () => {
    const text = 'No;Name\n1;"open\n2;"x";\n3;y\n'
    const found = await read(text)
    expect(found[0]).toContain('2: the quotation marks of "Name" are wrong')
    expect(found.slice(1)).toEqual(['3 r/2 {"No":"2","Name":"x"}', '4 r/3 {"No":"3","Name":"y"}'])
    writeFileSync(file, text)
    const needed: (boolean | undefined)[] = []
    for await (const line of readLines(file, { mapping: recordMapping('r/{No}') })) needed.push(line.isNeeded)
    expect(needed).toEqual([true, false, false])
  })

  test('[CLI13] too many cells, a cut end, and names in the middle are reported; empty cells at the end may be missing', async () => {
    expect(await read('No;Name;B\n1;a;b;c\n2;a\nNo;Name;B\n3;a')).toEqual([
      '2: it has 4 cells for 3 columns: a text that contains the separator needs quotation marks',
      '3 r/2 {"No":"2","Name":"a","B":""}',
      '4: it repeats the names of the columns',
      '5: its last cells are missing: the file may be incomplete',
    ])
  })

  test('[CLI13] a cell with a slash cannot lead to the record of another row', async () => {
    expect(await read('A;No\nx/1;2\nx;1/2\n', 'r/{A}/{No}')).toEqual([
      '2: "A" has a slash, and only the last part of the key may have one of its own',
      '3 r/x/1/2 {"A":"x","No":"1/2"}',
    ])
    expect(await read('A;No\n{No}","x":"1;2\n', '{A}')).toEqual([
      '2 {No}","x":"1 {"A":"{No}\\",\\"x\\":\\"1","No":"2"}',
    ])
  })

  test('[CLI13] a row or a missing quotation mark without end does not fill the memory', async () => {
    const long = 'x'.repeat(2 * LIMITS.inputLineCharacters)
    const [first, second, third, fourth] = await read(`No;Name\n1;${long}\r\n2;a\n3;"${long}\n4;b\n`)
    expect(first).toBe('2: it is longer than any transaction: a quote or a line end may be missing')
    expect(second).toBe('3 r/2 {"No":"2","Name":"a"}')
    expect(third).toMatch(/^4: /)
    expect(fourth).toBe('5 r/4 {"No":"4","Name":"b"}')
  })
})

describe('mappings', () => {
  const rows = 'No;Amount;Due\n007;1.234,50;1.2.2026\n8;-5;\n9;1,234.50;31.12.2026\n10;1E+05;30.2.2026\n'

  test('[CLI13] numbers and dates are text, unless the mapping names their form', async () => {
    expect((await read(rows))[0]).toBe('2 r/007 {"No":"007","Amount":"1.234,50","Due":"1.2.2026"}')
    const columns = { Amount: { number: '1.234,56' }, Due: { date: 'DD.MM.YYYY' } }
    expect(await read(rows, mapped({ columns, put: { key: 'r/{No}' } }))).toEqual([
      '2 r/007 {"No":"007","Amount":1234.50,"Due":"2026-02-01"}',
      '3 r/8 {"No":"8","Amount":-5,"Due":null}',
      '4: "Amount" is "1,234.50": it is not a number like 1.234,56',
      '5: "Amount" is "1E+05": a spreadsheet has shortened it',
    ])
  })

  test.each([
    ['1,234.56', ['1,234.5', '1234', '.5', '5-', '−7'], ['1234.5', '1234', '0.5', '-5', '-7']],
    ['1 234,56', ['1\u00A0234,5', '00012', '+3'], ['1234.5', '12', '3']],
    ["1'234.56", ["1'234'567.00", '1’234'], ['1234567.00', '1234']],
    ['1234', ['12', '99999999999999999999'], ['12', '99999999999999999999']],
  ])('[CLI13] numbers like %s', async (number, cells, numbers) => {
    const mapping = mapped({ columns: { b: { number } }, put: { key: '{a}', value: ['{b}'] } })
    expect(await read(`a\tb\n${cells.map((cell) => `k\t${cell}\n`).join('')}`, mapping)).toEqual(
      numbers.map((each, at) => `${at + 2} k [${each}]`),
    )
    const wrong = ['12,34,5', '1.2.3', '--1', '-1-', 'x', '1 2', '12.345,6'].map((cell) => `k\t${cell}\n`).join('')
    for (const line of await read(`a\tb\n${wrong}`, mapping)) expect(line).toContain('it is not a number like')
  })

  test('[CLI13] a value is built as it is written: order, digits, names and fixed texts', async () => {
    const mapping = mapped(
      '{"put":{"key":"r/{No}","value":{"n":{"b":1.10,"10":"{No}"},"{No}":["{No} of {{{Due}}}",null]},"ifVersion":0}}',
    )
    expect((await read(rows, mapping))[0]).toBe('2 r/007 {"n":{"b":1.10,"10":"007"},"{No}":["007 of {1.2.2026}",null]}')
  })

  test('[CLI13] transfers count their sequence from the first row, and need every row', async () => {
    const to = 'A'.repeat(43)
    const columns = { Amount: { number: '1.234,56', minorUnits: 2 } }
    const mapping = mapped({ columns, transfer: { to: '{To}', amount: '{Amount}', sequence: 7 } })
    expect(await read(`To;Amount\n${to};1.000,5\n${to};0,001\n${to};3\n`, mapping)).toEqual([
      `2 {"kind":"transfer","to":"${to}","amount":100050,"sequence":7}`,
      '3: "Amount" is "0,001": it has more than 2 decimals',
      `4 {"kind":"transfer","to":"${to}","amount":300,"sequence":9}`,
    ])
    expect(mapping.isNumbered).toBe(true)
    const plain = mapped({ mint: { to: '{To}', amount: '{Amount}' } })
    expect(await read(`To;Amount\n${to};12\n${to};1.000\n`, plain)).toEqual([
      `2 {"kind":"mint","to":"${to}","amount":12}`,
      '3: "Amount" is "1.000", not a whole number in digits: name its form under "columns" in the mapping',
    ])
    const paid = mapped({ pay: { to: '{To}', amount: '{Amount}', asset: 'c1/{Currency}' } })
    expect(await read(`To;Amount;Currency\n${to};12;eur\n`, paid)).toEqual([
      `2 {"kind":"pay","to":"${to}","amount":12,"asset":"c1/eur"}`,
    ])
  })

  test.each([
    [{ put: { key: 'r' } }, 'the key has no column'],
    [{ put: { key: '{a' } }, 'put.key: {a has a brace without its pair'],
    [{ put: { key: '{a}' }, mint: { to: '{a}', amount: 1 } }, 'it must have one of put, transfer, mint, pay, issue'],
    [{ columns: { a: { number: '1,23' } }, put: { key: '{a}' } }, 'columns.a.number: must be {"number":"1.234,56"}'],
    [{ columns: { a: { date: 'DD.MM.YY' } }, put: { key: '{a}' } }, 'columns.a.date: must be'],
    [{ columns: { a: { date: `DD${'.'.repeat(40)}MM.YYYY` } }, put: { key: '{a}' } }, 'columns.a.date: must be'],
    [{ put: { key: '{a}', values: {} } }, 'put: Unrecognized key: "values"'],
    ['{"put":', 'not JSON'],
  ])('[CLI13] a wrong mapping is refused: %j', (mapping, why) => {
    expect(() => mapped(mapping)).toThrow(why)
  })
})

test('[CLI13] the parser gives back what was written, however the file comes in pieces', async () => {
  const cell = fc.string({
    unit: fc.constantFrom('a', 'ü', '😀', ' ', '"', ';', ',', '\t', '\n', '\r', '{', '}', '=', '\\'),
  })
  const table = fc
    .integer({ min: 1, max: 4 })
    .chain((width) => fc.array(fc.array(cell, { minLength: width, maxLength: width })))
  const style = fc.record({
    separator: fc.constantFrom(';', ',', '\t', '|'),
    end: fc.constantFrom('\n', '\r\n', '\r'),
    quotesAll: fc.boolean(),
    piece: fc.integer({ min: 1, max: 9 }),
  })
  await fc.assert(
    fc.property(table, style, async (rows, { separator, end, quotesAll, piece }) => {
      const written = (text: string) =>
        quotesAll || /^ *"|[\n\r]/.test(text) || text.includes(separator) ? `"${text.replaceAll('"', '""')}"` : text
      const names = ['No', ...(rows[0] ?? []).map((_, at) => `c${at}`)]
      const lines = [names, ...rows.map((row, at) => [`${at}`, ...row])].map(
        (row) => row.map(written).join(separator) + end,
      )
      const text = lines.slice(1).join('')
      const pieces = Array.from({ length: Math.ceil(text.length / piece) }, (_, at) =>
        text.slice(at * piece, (at + 1) * piece),
      )
      const input = { start: lines[0]!, rest: Readable.from(pieces), encoding: 'utf-8' }
      const found = []
      for await (const more of readCsv('x.csv', input, { mapping: recordMapping('{No}') })) found.push(...more)
      const read = found.map((line) => Object.values((JSON.parse(line.text) as { put: { value: object } }).put.value))
      // CLI14: `="…"` stands for the text in its quotes.
      const meant = (text: string) => text.replace(/^="([^"]*)"$/, '$1')
      expect(read).toEqual(rows.map((row, at) => [`${at}`, ...row.map(meant)]))
    }),
    { seed: seedOr(1) },
  )
})

test('[CLI13] a piece that ends within the CRLF of a row with wrong quotation marks moves no later line', () => {
  const rows = new CsvRows(',', 'utf-8', 1)
  const found = [...rows.take('"a"b,c\r', false), ...rows.take('\nd,e\r\n', true)]
  expect(found).toMatchObject([
    { line: 1, wrong: { kind: 'quotes' } },
    { line: 2, cells: ['d', 'e'] },
  ])
})
