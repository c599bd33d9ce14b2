import { describe, expect, test } from 'vitest'
import { tableReader } from '../../support/tables/table-reader.ts'

const { mapped, read } = tableReader('table.csv')

/** A letter for each row: `r` read, `-` left out, `?` in doubt, `x` wrong. */
function verdicts(found: readonly string[]): string {
  const letter = (line: string) =>
    /^\d+ left out/.test(line) ? '-' : /--accept/.test(line) ? '?' : /^\d+:/.test(line) ? 'x' : 'r'
  return found.map(letter).join('')
}

describe('totals and footers', () => {
  const INVOICES = 'No;Buyer;Amount\nAR-1;Alpha;1.000,50\nAR-2;Beta;200,00\n'
  const CUSTOMERS = 'No;City;Amount\nAlpha;Bonn;100\nBeta;Ulm;200\n'

  test.each([
    'Total;;1.200,50',
    ';TOTAL:;1200,5',
    'Grand Total (EUR);;1.200,50 €',
    'Total;2 invoices;1.200,50',
    '** Summe März 2026;EUR;1.200,50',
    'Gesamtergebnis;;1.200,50',
    'Übertrag;;1.200,50',
    '合　计;;１２００,５０',
    '本页小计：;人民币壹仟贰佰元伍角;1.200,50',
    'Total: 1.200,50',
    'Page 1 of 2;;',
    'Erstellt am 05.03.2026 um 10:00',
    '*** End of report ***',
    '(2 rows affected)',
    '制表人：张三;审核人：李四;',
    '第1页 共2页',
    '-----;-----;-----',
  ])('[CLI14] %s is left out, and that is told', async (row) => {
    expect(verdicts(await read(`${INVOICES}${row}\n`))).toBe('rr-')
  })

  test.each([
    'Total;;1.300,50',
    'Total;all buyers but one;1.200,50',
    'Closing balance;;5.000,00',
    'Total open receivables;;7',
    'TRAILER;2;1.200,50',
    'Alles in allem;;1.200,50',
    'Net total after discount;;1.100,00',
    'Anzahl Datensätze;2;',
    '已收入:0笔;0,00元',
    ';;1.200,50',
    '3;合计;1.200,50',
    'Prepared by:;J. Doe;',
    'This list was made by a machine',
    '本表数据仅供参考',
    '\nCurrency;Name;Rate',
  ])('[CLI14] %j is in doubt', async (row) => {
    expect(verdicts(await read(`${INVOICES}${row}\n`))).toBe('rr?')
  })

  test.each([
    [INVOICES, 'AR-3;Total;1.200,50'],
    [INVOICES, 'AR-3;Total GmbH;1.200,50'],
    [INVOICES, 'AR-3;;1.200,50'],
    [INVOICES, 'SUM-003;;1.200,50'],
    [INVOICES, 'AR-3'],
    [INVOICES, 'Special;Gamma;5'],
    [CUSTOMERS, 'Total GmbH;;300'],
    [CUSTOMERS, 'Total Energies;Paris;300'],
    [CUSTOMERS, 'Total;Paris;55'],
    [CUSTOMERS, 'Total Quality;;55'],
    [CUSTOMERS, 'Summe & Söhne;Kiel;300'],
    [CUSTOMERS, '合计贸易有限公司;;300'],
    [CUSTOMERS, 'Page 1 Media;;'],
    [CUSTOMERS, 'Gamma Delta;;'],
    ['No;Name\n1;a\n2;b\n', '3;'],
    ['No;German\nday;Tag\nyear;Jahr\n', 'total;gesamt'],
  ])('[CLI14] after %j, %s is a row', async (rows, row) => {
    expect(verdicts(await read(`${rows}${row}\n`))).toBe('rrr')
  })

  test('[CLI14] subtotals add up their group, and totals their subtotals', async () => {
    const rows =
      'No,Buyer,Amount\n1,Alpha,10\n,Alpha Total,10\n2,Beta,20\n3,Beta,"1,000"\n,Beta 汇总,"1,020"\nSumme,,1030\n4,Gamma,5\nZwischensumme,,5\nTotal,,1035\n'
    expect(verdicts(await read(rows))).toBe('r-rr--r--')
  })

  test('[CLI14] a customer called Total is not left out because the one before owes the same', async () => {
    expect(verdicts(await read('No;Amount\nAlpha;100\nTotal;100\n'))).toBe('r?')
  })

  test('[CLI14] the user decides otherwise with --accept and --skip', async () => {
    const rows = `${INVOICES}Total;;1.200,50\nTotal;;7\n`
    expect((await read(rows))[3]).toBe(
      '5: it looks like a row of totals ("Total"), but the rows above it do not add up to it: correct it, or leave it out with --skip 5 (or --accept totals)',
    )
    expect(verdicts(await read(rows, 'r/{No}', { accept: ['totals'] }))).toBe('rrrr')
    expect(verdicts(await read(rows, 'r/{No}', { skips: ({ line }) => line === 5 }))).toBe('rr--')
  })
})

describe('the names of the columns', () => {
  const TABLE = 'Date;No;Amount\n01.03.2026;A-1;5\n'
  const keys = async (...given: Parameters<typeof read>) => (await read(...given)).map((line) => line.split(' ')[1])

  test.each([
    'No;DE00 0000;\nPeriod;March 2026;\n;;\n',
    'No\n',
    'Bank:;Havel;No;7;Currency;EUR\n',
    'Statement\n'.repeat(40),
  ])('[CLI14] are found below %j', async (preamble) => {
    expect(await keys(preamble + TABLE)).toEqual(['r/A-1'])
  })

  test.each([
    [`No;Main\nPeriod;March\n${TABLE}`, 'lines 1 and 3 both look like the names'],
    [`No;Name\nB-1;x\n\n${TABLE}`, 'lines 1 and 4 both look like the names'],
    ['No;Main\nPeriod;March\nNo;Amount\nA-1;5\n', 'lines 1 and 3 both look like the names'],
    ['No;DE00 0000;\n\nDate;Konto;Amount\n01.03.2026;A-1;5\n', 'line 1 looks like a title, and line 3 like the names'],
    ['No;Amount\n号码;金额\nA-1;5\n', 'line 2 looks like a second row of names'],
    [`02.03.2026;A-2;7\n${TABLE}`, 'line 1 looks like a row, but is above the names'],
  ])('[CLI14] are not guessed in %j', async (text, why) => {
    await expect(read(text)).rejects.toThrow(why)
  })

  test('[CLI14] the user names their line, or says that there is none', async () => {
    expect(await keys(`No;Main\nPeriod;March\n${TABLE}`, 'r/{No}', { headerLine: 3 })).toEqual(['r/A-1'])
    await expect(read('A-1;5\nA-2;7\n', 'r/{column 1}')).rejects.toThrow('line 1 looks like a row')
    expect(await keys('A-1;5\nA-2;7\n', 'r/{column 1}', { headerLine: 0 })).toEqual(['r/A-1', 'r/A-2'])
  })

  test('[CLI14] a cell may have the name of its column, and names may be numbers', async () => {
    expect(await keys('No;Type\nid;number\nNo;text\n')).toEqual(['r/id', 'r/No'])
    expect(await keys('No;2025;2026\nA;1;2\n')).toEqual(['r/A'])
  })

  test('[CLI13] may be in other case or width than in the mapping', async () => {
    expect(await keys('NO;金额（元）\nA;1\n', 'r/{No}/{金额(元)}')).toEqual(['r/A/1'])
    expect(await keys('no;No\nA;B\n')).toEqual(['r/B'])
    await expect(read('no;NO\nA;B\n')).rejects.toThrow('has "No"')
  })

  test('[CLI15] a sheet full of equal names is read', async () => {
    const mapping = mapped({ put: { key: '{No}', value: '{Amount (16383)}' } })
    const text = `No${';Amount'.repeat(16_383)}\n1${';'.repeat(16_383)}x\n`
    expect(await read(text, mapping)).toEqual(['2 1 x'])
    await expect(read(text)).rejects.toThrow(
      'the names of the 16384 columns in line 1 alone are more than a record can have',
    )
  })
})

describe('cells', () => {
  const column = (...cells: string[]) => `No;Name\n${cells.map((cell) => `${cell};x\n`).join('')}`

  test.each([
    [['1.10101E+17', '1,2E+5'], '??'],
    [['110101199003071000', '110101199003072000'], 'r?'],
    [['110101199003071234', '110101199003072000', '110101199003073000'], 'rrr'],
    [['1000000000000000000', '2000000000000000000', '12E5', '007'], 'rrrr'],
    [['A\u200B1', '\uFEFFA2', 'A\u00AD3', 'A4\u200D', 'A5 ', 'A\u00A06', 'Ａ７', '"A\n8"'], '????????'],
    [['Müller', 'Mu\u0308ller', 'Müller', 'a b', 'a  b', '张 三', '张\u3000三'], 'r?rr?r?'],
    [['می\u200Cخواهم', '👩\u200D💻', '❤\uFE0F', '甲（北京）', '第１号'], 'rrrrr'],
    [['RE-A1', 'RE-\u04101', '\u0410-1', 'Счёт-A1', 'Pos. 1–3'], 'r?rrr'],
    [['#N/A', '#BEZUG!', '########', '#1'], '???r'],
  ])('[CLI14] the keys %j: %s', async (cells, expected) => {
    expect(verdicts(await read(column(...cells)))).toBe(expected)
  })

  test('[CLI14] only cells that are signed count', async () => {
    const text = 'No;Card;Note\n1;4.11111E+15;a\u200Bb \n'
    expect(verdicts(await read(text))).toBe('?')
    expect(await read(text, mapped({ put: { key: '{No}', value: '{Note}' } }))).toEqual(['2 1 a\u200Bb '])
  })

  test('[CLI14] --trim removes what nobody sees, and ="…" is its text', async () => {
    expect(await read('No,Name\n A\u200B1\u00A0, x\n="007",y\n', 'r/{No}', { trim: true })).toEqual([
      '2 r/A1 {"No":"A1","Name":"x"}',
      '3 r/007 {"No":"007","Name":"y"}',
    ])
  })

  const values = async (form: object, ...cells: string[]) => {
    const mapping = mapped({ columns: { b: form }, put: { key: '{a}', value: '{b}' } })
    const found = await read(`a\tb\n${cells.map((cell) => `k\t${cell}\n`).join('')}`, mapping)
    return found.map((line) => /^\d+ k (.*)/.exec(line)?.[1] ?? verdicts([line]))
  }

  test.each([
    [{ number: '1,234.56' }, ['１，２３４．５０', '(7.00)', '\u202D12\u202C', '1²'], ['1234.50', '-7.00', '12', 'x']],
    [{ number: '1,234.56' }, ['0,125', '012,345', '1,23,456.00', '12,3456', '1234,567'], ['x', 'x', 'x', 'x', 'x']],
    [{ number: '1.234,56 €' }, ['1.250,00\u00A0€', '-5€', '7', '7 $'], ['1250.00', '-5', '7', 'x']],
    [{ number: '1 234,56 €' }, ['12€50', '12 € 50', '-€ 5', '(5 €)'], ['x', 'x', '-5', '-5']],
    [{ number: '¥1,234.56' }, ['￥1,250.00'], ['1250.00']],
    [{ number: '1.234,56' }, ['1.250', '80.50', '2.000'], ['1250', '?', '?']],
    [{ number: '1.234,56', minorUnits: 2 }, ['1,250', '0,500', '1,250'], ['?', '50', '125']],
    [
      { date: 'YYYY年M月D日' },
      ['2026年3月5日', '２０２６年 １２月 ３１日', '2026年2月30日'],
      ['2026-03-05', '2026-12-31', 'x'],
    ],
    [{ date: 'YYYY-MM-DD' }, ['2026-03-05 00:00:00', '2026-03-05 10:00'], ['2026-03-05', 'x']],
    [{ date: 'DD/MM/YYYY' }, ['03/03/2026', '03/25/2026', '03/05/2026'], ['2026-03-03', 'x', '?']],
  ])('[CLI14] %j reads %j', async (form, cells, expected) => {
    expect(await values(form, ...cells)).toEqual(expected)
  })

  test('[CLI14] a comma in a number cannot move its digits into the next column', async () => {
    expect(verdicts(await read('No,Amount,Note\nA,5,\nB,1,250,\nC,7,x,\n'))).toBe('r?r')
  })
})

describe('amounts', () => {
  const TO = 'A'.repeat(43)
  const GERMAN = { number: '1.234,56' }

  test.each([
    [GERMAN, '1.250,00', null, '?'],
    [GERMAN, '1.250,00', 2, '?'],
    [GERMAN, '1.250', 2, '?'],
    [GERMAN, '1.250,00', 0, 1250],
    [GERMAN, '1.250,50', 0, 'x'],
    [GERMAN, '5,000', 0, '?'],
    [{ ...GERMAN, minorUnits: 'written' }, '5,000', 0, '?'],
    [GERMAN, '1.250', null, 1250],
    [null, '1250', null, 1250],
    [null, '１２５０', 0, 1250],
    [null, '12.50', null, '?'],
    [null, '1250', 2, '?'],
    [{ ...GERMAN, minorUnits: 2 }, '1.250,00', null, 125_000],
    [{ ...GERMAN, minorUnits: 2 }, '1.250,00', 2, 125_000],
    [{ ...GERMAN, minorUnits: 2 }, '1.250,00', 0, '?'],
    [{ ...GERMAN, minorUnits: 0 }, '1.250,00', 2, '?'],
    [{ ...GERMAN, minorUnits: 'asset' }, '1.250,00', 3, 1_250_000],
    [{ ...GERMAN, minorUnits: 'asset' }, '1,250', 3, 1_250],
    [{ ...GERMAN, minorUnits: 'asset' }, '1,250', 2, '?'],
    [{ ...GERMAN, minorUnits: 'asset' }, '1.250,00', null, 'x'],
    [{ ...GERMAN, minorUnits: 'written' }, '1.250', 2, 1250],
    [{ ...GERMAN, minorUnits: 'written' }, '1.250,00', 2, '?'],
  ])('[CLI14] with the form %j, %s of an asset with %s decimals is %s', async (form, cell, decimals, expected) => {
    const columns = form === null ? {} : { Amount: form }
    const mapping = mapped({ columns, pay: { to: '{To}', amount: '{Amount}', asset: 'c1/{Asset}' } })
    const decimalsOf = async (asset: string) => (asset === 'c1/eur' ? decimals : 7)
    const found = await read(`To;Amount;Asset\n${TO};${cell};eur\n`, mapping, { decimalsOf })
    expect(typeof expected === 'string' ? verdicts(found) : JSON.parse(found[0]!.slice(2)).amount).toBe(expected)
  })

  test('[CLI13] an empty table without names is refused, also if the mapping needs no column', async () => {
    const reading = read('', mapped({ pay: { to: TO, amount: 1 } }), { headerLine: 0 })
    await expect(reading).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  })

  test('[CLI14] a column can be the reference, which no row may lack', async () => {
    const mapping = mapped({ pay: { to: '{To}', amount: '{Amount}', asset: 'c1/eur', reference: 'inv-{No}' } })
    const found = await read(`No;To;Amount\n7;${TO};1\n;${TO};5\n1.2E+11;${TO};3\n`, mapping)
    expect(JSON.parse(found[0]!.slice(2))).toMatchObject({ amount: 1, reference: 'inv-7' })
    expect(found[1]).toBe('3: "No" is empty, and the reference needs it')
    expect(verdicts(found)).toBe('rx?')
  })

  test('[CLI13] JSON is refused with an option for tables, which would have no effect', async () => {
    await expect(read('{"put":{"key":"a","value":""}}', null, { skips: () => true })).rejects.toThrow('not a table')
  })

  test('[CLI14] in JSON, decimals of an amount and invisible characters of a key are in doubt, but not those of a value', async () => {
    const lines = [
      `{"pay":{"to":"${TO}","amount":1250.00}}`,
      `{"all":[{"put":{"key":"a","value":{"n":[1]}}},{"pay":{"to":"${TO}","amount":1.000}}]}`,
      '{"put":{"key":"a\u200B","value":""}}',
      '{"put":{"key":"a","value":{"amount":1250.00,"key":"\u200B"}}}',
      `{"pay":{"to":"${TO}","amount":1250.0}}`,
    ].join('\n')
    expect(verdicts(await read(lines, null))).toBe('???rr')
    expect(verdicts(await read(lines, null, { accept: ['amounts', 'keys'] }))).toBe('rrrrr')
  })
})
