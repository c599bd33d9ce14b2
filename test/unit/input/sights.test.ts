/** Baton signs what a person sees of a workbook, or says why it may not. */
import { formatAccount } from '@baton/shared/base/codec/account'
import * as fc from 'fast-check'
import { format } from 'numfmt'
import { describe, expect, test } from 'vitest'
import type { InputOptions } from '../../../node-runtime/src/ledger-tools/input/lines.ts'
import { seedOr } from '../../checks/seed.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { tableReader } from '../../support/tables/table-reader.ts'
import { type Book, partsOf, sheetData, workbookOf, zipOf } from '../../support/tables/workbook.ts'

const { mapped, read } = tableReader('book.xlsx')
const TO = formatAccount(OUTSIDER.publicKey)
const NAMES = ['Ref', 'To', 'Amount', 'Note']
const styled = (value: number | string, style = 1) => `<c s="${style}"><v>${value}</v></c>`
const rowsOf = (...amounts: readonly (string | number)[]) => amounts.map((amount, at) => [`INV-${at}`, TO, amount, 'x'])

function paying(asset = 'c1/eur', number = '1,234.56', column = 'Amount', ignore = ['Note', 'More', 'Ü']) {
  const pay = { to: '{To}', amount: `{${column}}`, asset, reference: '{Ref}' }
  return mapped({ columns: { [column]: { number, minorUnits: 2 } }, ignore, pay })
}

/** For each row: the amount that is signed, the kind of its doubt, or `wrong`. */
async function outcomes(file: string | Buffer, mapping = paying(), options: InputOptions = {}) {
  return (await read(file, mapping, options)).map((line) => {
    const amount = /^\d+ \{.*"amount":(\d+)/.exec(line)?.[1]
    return amount === undefined ? (/\(or --accept (\w+)\)$/.exec(line)?.[1] ?? 'wrong') : Number(amount)
  })
}

function book(amounts: readonly (string | number)[], more: Partial<Book> & { before?: string; after?: string } = {}) {
  const { before = '', after = '' } = more
  return workbookOf({ sheets: { One: before + sheetData(NAMES, ...rowsOf(...amounts)) + after }, ...more })
}

describe('number formats', () => {
  test.each<[number | string, number, number | string]>([
    [0, 1250.5, 125050],
    [4, 1250.5, 125050],
    ['#,##0.00\\ [$€-407]', 1250.5, 125050],
    ['_-* #,##0.00\\ "€"_-;\\-* #,##0.00\\ "€"_-;_-* "-"??\\ "€"_-;_-@_-', 1250, 125000],
    ['[$EUR]\\ #,##0.00;[Red]-0', 1250, 125000],
    ['#,##0".–"', 1250, 125000],
    ['[>=100000]##\\,##\\,##0;#,##0', 1250000, 125000000],
    ['**#,##0.00', 5, 500],
    ['#.00', 0.5, 50],
    [11, 1250, 125000],
    [2, 100.3 - 100, 30],
    ['[$¥-411]#,##0', 980000, 'currency'],
    [44, 700, 'currency'],
    ['#,##0" 元"', 700, 'currency'],
    ['[>1000]"USD "0;0" €"', 1250, 'currency'],
    ['-0.00', 5, 'shown'],
    ['(0.00)', 5, 'shown'],
    ['0.00;0.00', -5, 'shown'],
    ['0.00" CR"', 5, 'shown'],
    [9, 5, 'shown'],
    ['#,##0,', 1250000, 'shown'],
    ['0" K"', 5, 'shown'],
    ['0!.0,"万"', 125000, 'shown'],
    ['0"."00', 1250, 'shown'],
    ['0"0"', 5, 'shown'],
    ['0*0', 5, 'shown'],
    [3, 1250.4, 'shown'],
    [2, 33.335, 'shown'],
    [11, 1256.5, 'shown'],
    [12, 12.5, 'shown'],
    [14, 1250, 'shown'],
    ['"VOID"', 5, 'shown'],
    ['[=5]"7";0', 5, 'shown'],
    ['0;0;0;0;0;[', 5, 'shown'],
    [';;;', 5, 'hidden'],
    ['[<100]"";0', 5, 'hidden'],
    ['[White]0', 5, 'hidden'],
    ['[Color 2]0', 5, 'hidden'],
  ])('[CLI14] in the format %s, a payment of %s is %s', async (pattern, value, outcome) => {
    expect(await outcomes(book([styled(value)], { formats: [pattern] }))).toEqual([outcome])
  })

  test('[CLI14] a currency must fit the asset, the form of the mapping, and the rows above', async () => {
    const file = book([styled(1, 1), styled(2, 2), styled(3, 3), 4], { formats: ['"$"0', '"US $"0" USD"', '"HK$"0'] })
    expect(await outcomes(file, paying('c1/usdc'))).toEqual([100, 200, 'currency', 400])
    expect(await outcomes(file, paying('c1/cash'))).toEqual([100, 200, 'currency', 400])
    expect(await outcomes(file, paying('c1/cash', '1,234.56 €'))).toEqual(['currency', 'currency', 'currency', 400])
    expect(await outcomes(file, paying(), { accept: ['shown'] })).toContain('currency')
    expect(await outcomes(file, paying(), { accept: ['currency'] })).toEqual([100, 200, 300, 400])
    expect((await read(file, paying()))[0]).toContain(
      '2: "Amount" is "1", which is shown as "$1", in another currency than the asset c1/eur',
    )
  })

  test('[CLI14] a record is stopped by another sign, scale or unit, and by a rounded number', async () => {
    const formats = [3, '0.0" kg"', '0;[Red]0', '0;-0;;@', '0.0;0.0', '#,##0,']
    const file = book(
      [1250.4, 5, -5, 0, -5, 7000].map((value, at) => styled(value, at + 1)),
      { formats },
    )
    const lines = await read(file, 'r/{Ref}')
    expect(lines.map((line) => /"Amount":"(.*?)"|--accept (\w+)/.exec(line)!.findLast(Boolean))).toEqual([
      ...['shown', 'shown', '-5', '0', 'shown', 'shown'],
    ])
  })

  const decoration = fc.constantFrom(
    ...[
      '',
      '',
      '',
      '',
      '"€"',
      '" EUR"',
      '_)',
      '* ',
      '\\ ',
      '$',
      '"¥"',
      '[$£]',
      '-',
      '+',
      '(',
      ')',
      '%',
      '"k"',
      '"0"',
      '"."',
      '"VOID"',
    ],
  )
  const digits = fc.constantFrom(
    '0',
    '0.00',
    '#,##0',
    '#,##0.00',
    '0.0',
    '#.##',
    '0.000',
    '#,##0,',
    '0.0,,',
    '0.00E+00',
    '# ?/?',
    '0"."00',
    'General',
    '',
  )
  const section = fc
    .tuple(fc.constantFrom('', '', '[Red]', '[White]'), decoration, digits, decoration)
    .map((parts) => parts.join(''))
  const pattern = fc
    .tuple(fc.constantFrom('', '', '[>1000]', '[<50]', '[=5]'), fc.array(section, { minLength: 1, maxLength: 3 }))
    .map(([condition, sections]) => condition + sections.join(';'))
  const value = fc
    .tuple(fc.integer({ min: -999, max: 99_999 }), fc.constantFrom(0.001, 0.01, 1, 1_000))
    .map(([a, b]) => a * b)

  test('[CLI14] whatever the format, the amount that is signed is the one that numfmt shows, in euros', async () => {
    let signed = 0
    const cells = fc.array(fc.tuple(pattern, value), { minLength: 100, maxLength: 100 })
    const property = fc.property(cells, async (drawn) => {
      const file = book(
        drawn.map(([, number], at) => styled(number, at + 1)),
        { formats: drawn.map(([one]) => one) },
      )
      const found = await outcomes(file, paying(), { accept: ['totals'], headerLine: 1 })
      for (const [at, [one, number]] of drawn.entries()) {
        if (typeof found[at] !== 'number') continue
        signed += 1
        const shown = format(one || 'General', number, { throws: false })
        const bare = shown.replace(/€|EUR|[\s,]|(?<!E)\+/g, '')
        // Parentheses are a sign only around the number. `5.-` is a Swiss way to write 5.00.
        const written = /\(.*\d.*\)/.test(bare) ? '' : bare.replace(/[()]|(?<=\.)-$/g, '')
        expect(Math.round(Number(written) * 1e6) / 1e4, `${number} in ${one} is ${shown}`).toBe(found[at])
      }
    })
    await fc.assert(property, { seed: seedOr(56), numRuns: 25, endOnFailure: true })
    expect(signed).toBeGreaterThan(100)
  })
})

describe('what is hidden or void', () => {
  const solid = (color: string) => `<patternFill patternType="solid"><fgColor ${color}/></patternFill>`

  test.each([
    [{ font: '<strike/>' }, 'void'],
    [{ font: '<strike val="0"/><color rgb="FFFF0000"/>', fill: solid('rgb="FFFFFF00"') }, 500],
    [{ border: '<border diagonalUp="1"><diagonal style="thin"/></border>' }, 'void'],
    [{ border: '<border diagonalUp="1"><diagonal/></border>' }, 500],
    [{ font: '<color theme="0"/>' }, 'hidden'],
    [{ font: '<color indexed="9"/>' }, 'hidden'],
    [{ font: '<color theme="1" tint="0.95"/>' }, 'hidden'],
    [{ font: '<color rgb="00FFFF00"/>', fill: solid('indexed="13"') }, 'hidden'],
    [{ fill: solid('theme="1"') }, 'hidden'],
    [{ fill: '<patternFill patternType="solid"/>' }, 'hidden'],
    [{ font: '<color theme="0"/>', fill: solid('theme="4"') }, 500],
    [{ fill: '<patternFill patternType="none"><fgColor rgb="FF000000"/></patternFill>' }, 500],
    [{ font: '<sz val="1"/>' }, 'hidden'],
  ])('[CLI14] a payment in the style %j is %s', async (look, outcome) => {
    expect(await outcomes(book([styled(5)], { looks: [look] }))).toEqual([outcome])
  })

  test('[CLI14] a text counts too, also a part of it; so does a struck cell that is not signed', async () => {
    const runs = (font: string) => `<r><t>12</t></r><r><rPr>${font}</rPr><t>50</t></r>`
    const inline = (text: string, style = 0) => `<c t="inlineStr" s="${style}"><is>${text}</is></c>`
    const amounts = [
      '<c t="s"><v>0</v></c>',
      inline(runs('<color rgb="FFFFFFFF"/>')),
      inline(runs('<vertAlign val="superscript"/>')),
    ]
    const more = [inline(runs('<b/><sz val="11"/>')), inline('<t>5</t>', 1), inline('<t>5</t>', 2), '\u202E0521']
    const file = book([...amounts, ...more], { texts: [runs('<strike/>')], formats: [';;;', '@"0"'] })
    expect(await outcomes(file)).toEqual(['void', 'hidden', 'shown', 125000, 'hidden', 'shown', 'shown'])
    const rows = [
      [inline('<t>INV-1</t>', 1), TO, 5],
      ['INV-2', TO, 6, styled(7)],
    ]
    const struck = workbookOf({ sheets: { One: sheetData(NAMES, ...rows) }, looks: [{ font: '<strike/>' }] })
    expect(await outcomes(struck)).toEqual(['void', 'void'])
  })

  test.each([
    ['<cols><col min="3" max="3" hidden="1"/></cols>', 'hidden'],
    ['<cols><col min="2" max="2" width="0.1"/></cols>', 'hidden'],
    ['<cols><col min="4" max="9" hidden="1"/></cols>', 500],
    ['<sheetFormatPr defaultColWidth="0"/><cols><col min="1" max="2" width="9"/></cols>', 'hidden'],
    ['<sheetFormatPr defaultColWidth="0" zeroHeight="1"/><cols><col min="1" max="3" width="9"/></cols>', 500],
    ['<sheetFormatPr defaultRowHeight="0.75" customHeight="1"/>', 'hidden'],
  ])('[CLI14] after %s, a payment is %s', async (before, outcome) => {
    expect(await outcomes(book([5], { before }))).toEqual([outcome])
  })

  const rule = (attributes: string, ...formulas: string[]) =>
    `<cfRule ${attributes}>${formulas.map((text) => `<formula>${text.replaceAll('<', '&lt;')}</formula>`).join('')}</cfRule>`
  const rules = [
    '<font><strike/></font>',
    '<font><color theme="0"/></font>',
    '<numFmt numFmtId="170" formatCode="[$¥-411]0"/>',
    '<font><color rgb="FFFFFFFF"/></font><fill><patternFill><bgColor rgb="FFC00000"/></patternFill></fill>',
  ]

  test.each([
    [rule('type="expression" dxfId="0"', '$A2="inv-1"'), [500, 'void', 700]],
    [rule('type="expression" dxfId="0"', 'AND(MOD(ROW(),2)=0,NOT(ISERROR(SEARCH("X",$D2))))'), ['void', 600, 'void']],
    [rule('type="cellIs" operator="greaterThan" dxfId="1"', '6'), [500, 600, 'hidden']],
    [rule('type="cellIs" operator="between" dxfId="2"', '5', '$C$2+1'), ['currency', 'currency', 700]],
    [rule('type="duplicateValues" dxfId="3"'), [500, 600, 700]],
    [rule('type="expression" dxfId="0"', 'COUNTIF(Paid!A:A,$A2)'), ['void', 'void', 'void']],
    [
      rule('type="expression" dxfId="0" priority="2"', 'TRUE') +
        rule('type="expression" priority="1" stopIfTrue="1"', 'C2<>6'),
      [500, 'void', 700],
    ],
    ['<cfRule type="dataBar"><dataBar showValue="0"/></cfRule>', ['hidden', 'hidden', 'hidden']],
  ])('[CLI14] under the conditional format %s, payments are %j', async (written, expected) => {
    const after = `<conditionalFormatting sqref="C2:C3 C4">${written}</conditionalFormatting>`
    expect(await outcomes(book([5, 6, 7], { after, rules }))).toEqual(expected)
  })

  test('[CLI14] a conditional format of Excel 2010 counts too', async () => {
    const written = `<x14:cfRule type="expression"><xm:f>$C2=6</xm:f><x14:dxf>${rules[0]}</x14:dxf></x14:cfRule><xm:sqref>A2:D9</xm:sqref>`
    const after = `<extLst><ext><x14:conditionalFormatting>${written}</x14:conditionalFormatting></ext></extLst>`
    expect(await outcomes(book([5, 6], { after }))).toEqual([500, 'void'])
  })
})

test.each([
  ['ROUND(SUM(D2:E2)*19%,2)', 1.9, '<calcPr fullCalcOnLoad="1"/>', 190],
  ['if(d2&gt;e2,-(-D2)/2,0)', 3.5, '<calcPr calcMode="manual"/>', 350],
  ['D2*E2', 20, '', 'cells'],
  ['D2*E2', 20, '<calcPr fullPrecision="0"/>', 2000],
  ['VLOOKUP(A2,Rates!A:B,2,0)', 20, '', 2000],
  ['D2^2', 49, '', 4900],
  ['VLOOKUP(A2,Rates!A:B,2,0)', 20, '<calcPr calcMode="manual"/>', 'cells'],
  ['Rates!D2', 20, '<calcPr fullCalcOnLoad="1"/>', 'cells'],
  ['TODAY()-D2', 20, '', 'cells'],
])('[CLI14] the formula %s with the stored result %s and %j is %s', async (formula, result, properties, outcome) => {
  const rows = sheetData([...NAMES, 'More'], ['INV-1', TO, `<c><f>${formula}</f><v>${result}</v></c>`, 7, 3])
  expect(await outcomes(workbookOf({ sheets: { One: rows }, properties }))).toEqual([outcome])
})

test('[CLI14] a shared formula is checked in each of its rows', async () => {
  const row = (at: number, formula: string, result: number) => [
    `INV-${at}`,
    TO,
    `<c><f t="shared" si="0">${formula}</f><v>${result}</v></c>`,
    at,
  ]
  const rows = sheetData(NAMES, row(2, 'D2*10', 20), row(3, '', 30), row(4, '', 30))
  expect(await outcomes(workbookOf({ sheets: { One: rows } }))).toEqual([2000, 3000, 'cells'])
})

describe('words around a payment', () => {
  const both = async (
    rows: readonly (readonly (string | number)[])[],
    mapping = paying(),
    options: InputOptions = {},
  ) => {
    const found = await outcomes(rows.map((row) => `${row.join(';')}\n`).join(''), mapping, options)
    expect(await outcomes(workbookOf({ sheets: { One: sheetData(...rows) } }), mapping, options)).toEqual(found)
    return found
  }

  test.each([
    ...['Amount (USD)', 'AMOUNT_USD', 'amountUsd', 'Betrag in $', 'Amount SEK', '金额（美元）'].map((name) => [
      name,
      'currency',
    ]),
    ...['Amount in thousands', "EUR '000", 'Betrag TEUR', 'Amount (€m)', 'Betrag (Mio. €)', '金额（万元）'].map(
      (name) => [name, 'shown'],
    ),
    ['Amount in cents', 'amounts'],
    ...['Amount (EUR)', 'USD invoice in €', 'TOP UP', 'Amount (all)', 'Amount 2000', 'Amount incl. VAT'].map((name) => [
      name,
      500,
    ]),
  ] as [string, string | number][])('[CLI14] in the column %s, a payment in euros is %s', async (name, outcome) => {
    expect(
      await both(
        [
          ['Ref', 'To', name],
          ['INV-1', TO, 5],
        ],
        paying('c1/eur', '1,234.56', name),
      ),
    ).toEqual([outcome])
  })

  test.each([
    ['$1,234.56', '$5.00', 'c1/eur', 'currency'],
    ['1,234.56 SEK', '5 SEK', 'c1/eur-deposit', 'currency'],
    ['¥1,234.56', '￥５', 'c1/eur', 'currency'],
    ['$1,234.56', '$5.00', 'c1/cad', 500],
    ['$1,234.56', '$5.00', 'c1/cash', 500],
    ['$1,234.56', '5.00', 'c1/eur', 500],
    ['1,234.56 €', '5 €', 'c1/top-up', 500],
    ['1,234.56 €', '5 €', 'c1/world-cup', 500],
    ['1,234.56 €', '5 €', 'c1/try', 'currency'],
    ['1,234.56 €', '5 €', 'c1/try-deposit', 'currency'],
    ['1,234.56 kg', '5 kg', 'c1/eur', 500],
  ])('[CLI14] in the form %s, a payment of the text %s in %s is %s', async (form, text, asset, outcome) => {
    expect(await both([NAMES, ...rowsOf(text)], paying(asset, form))).toEqual([outcome])
    expect(await both([NAMES, ...rowsOf(text)], paying(asset, form), { accept: ['currency'] })).toEqual([500])
  })

  test.each([
    [['Payments (in thousands)'], 'shown'],
    [['单位：万元'], 'shown'],
    [['Currency:', 'USD'], 'currency'],
    [['All amounts in EUR'], 500],
    [['Thousand Oaks USD Desk'], 500],
  ])('[CLI14] below the title %j, a payment in euros is %s', async (title, outcome) => {
    expect(await both([title, NAMES, ...rowsOf(5)])).toEqual([outcome])
    expect(await both([title, NAMES, ...rowsOf(5)], paying(), { skips: ({ line }) => line === 1 })).toEqual([500])
  })

  test('[CLI14] a footer speaks of the payments above it', async () => {
    expect(await both([NAMES, ...rowsOf(5), ['All amounts in USD']])).toEqual([500, 'currency'])
    expect((await read(`${NAMES}\n${rowsOf(5)}\nAll amounts in EUR\n`, paying()))[1]).toMatch(/^3 left out/)
  })
})

describe('choices', () => {
  test('[CLI15] a damaged sheet refuses its workbook, unless --sheet names another one', async () => {
    const beside = (name: string) =>
      workbookOf({ sheets: { One: sheetData(NAMES, ...rowsOf(5)), [name]: '<sheetData><row r="0"/></sheetData>' } })
    await expect(outcomes(beside('.old'))).rejects.toThrow('the hidden sheet ".old" is damaged')
    expect(await outcomes(beside('.old'), paying(), { sheet: 'One' })).toEqual([500])
    await expect(outcomes(beside('.old'), paying(), { sheet: '.old' })).rejects.toThrow('damaged workbook')
    await expect(outcomes(beside('Two'))).rejects.toThrow('damaged workbook')
  })

  test('[CLI14] of two columns with one name and different cells, the mapping must choose', async () => {
    const table = `Ref,To,Amount,Amount\nINV-1,${TO},5,5\nINV-2,${TO},14,12\n`
    const by = (column: string, other: string) => outcomes(table, paying('c1/eur', '1,234.56', column, [other]))
    await expect(outcomes(table)).rejects.toThrow('"Amount (2)" has "5", "12"')
    expect(await by('column 3', 'Amount (2)')).toEqual([500, 1400])
    expect(await by('Amount (2)', 'Amount')).toEqual([500, 1200])
    expect(await read(table, mapped({ put: { key: '{Ref}', value: '{Amount}' } }))).toEqual([
      '2 INV-1 5',
      expect.stringContaining('--accept columns'),
    ])
  })

  test.each([
    ['Page 2', sheetData(...rowsOf(7)), 'sheets'],
    ['Other names', sheetData(['Betrag', 'Konto'], [7, TO]), 'sheets'],
    ['.hidden', sheetData(NAMES), 'sheets'],
    ['Cover', sheetData(['March'], ['Total', 'EUR', 5]), 500],
    ['.accounts', sheetData(['Alpha', TO]), 500],
  ])(
    '[CLI14] beside the sheet %s, a payment is signed only if that has none, or the user chooses',
    async (name, other, outcome) => {
      const file = workbookOf({ sheets: { One: sheetData(NAMES, ...rowsOf(5)), [name]: other } })
      expect(await outcomes(file)).toEqual([outcome])
      expect(await outcomes(file, paying(), { sheet: 'One' })).toEqual([500])
      expect(await outcomes(file, paying(), { accept: ['sheets'] })).toEqual([500])
    },
  )

  test('[CLI14] rows on a second sheet are missed also if the first has only the names', async () => {
    const file = workbookOf({ sheets: { One: sheetData(NAMES), Two: sheetData(...rowsOf(7)) } })
    expect(await read(file, paying())).toEqual([expect.stringContaining('1: the sheet "Two" has in its line 1')])
  })
})

describe('ways of saving', () => {
  test.each([
    ['hh:mm:ss', 46086.604166666664, '14:30:00'],
    ['h:mm AM/PM', 1.5, '12:00:00'],
    ['[h]:mm', 1.5, '36:00:00'],
  ])('[CLI15] in the format %s, %s is %s', async (pattern, value, text) => {
    expect((await read(book([styled(value)], { formats: [pattern] }), 'r/{Ref}'))[0]).toContain(`"Amount":"${text}"`)
  })

  test('[CLI13] a tab after a closing quotation mark is no text, and full-width digits are digits', async () => {
    expect(await read('No,Sum\n"a"\t,"1,250.00"\t\n')).toEqual(['2 r/a {"No":"a","Sum":"1,250.00"}'])
    expect(await read('No\tSum\tMore\n"a"\t\t"b"\n')).toEqual(['2 r/a {"No":"a","Sum":"","More":"b"}'])
    expect(await read('No,Id,Sum\na,Ａ－１,１００\nb,A-2,200\nc,A-3,300\n')).toHaveLength(3)
  })

  const cell = (at: string, text: string) => `<c r="${at}" t="inlineStr"><is><t>${text}</t></is></c>`
  const rows = sheetData(
    ['Ref', 'Ü', 'To', 'Amount'],
    `<row r="2">${cell('A2', 'INV-1')}${cell('C2', TO)}<c r="D2" s="1"><v>5</v></c></row>`,
    `<row r="3" hidden="1">${cell('A3', 'INV-2')}${cell('C3', TO)}<c r="D3"><v>6</v></c></row>`,
    `<row r="4">${cell('A4', 'INV-3')}${cell('C4', TO)}<c r="D4"><v>7</v></c></row>`,
    `<row r="5">${cell('A5', 'INV-4')}${cell('C5', TO)}<c r="D5"><v>8</v></c></row>`,
  )
  const parts = partsOf({
    sheets: { One: `${rows}<mergeCells><mergeCell ref="D4:D5"/></mergeCells>` },
    formats: ['"$"0'],
  })
  const inAttributes = (change: (name: string, value: string) => string) => (xml: string) =>
    xml.replace(/([\w:]+)="([^"]*)"/g, (_, name, value) => change(name, value))

  test.each<[string, (xml: string) => string]>([
    [
      'references in lower case',
      inAttributes((name, value) => `${name}="${/^r(ef)?$/.test(name) ? value.toLowerCase() : value}"`),
    ],
    ['spaces around =', inAttributes((name, value) => `${name}\r\n =\t"${value}" `)],
    ['apostrophes', inAttributes((name, value) => `${name}='${value}'`)],
    [
      'character references',
      inAttributes((name, value) => `${name}="${value.replace(/^\w/, (one) => `&#000000${one.charCodeAt(0)};`)}"`),
    ],
    [
      'prefixes, and further attributes first',
      (xml) => xml.replace(/<(\/?)(\w+)/g, (_, end, name) => `<${end}x.y:${name}${end ? ' ' : ' a=">"'}`),
    ],
    ['comments', (xml) => xml.replaceAll('><', '><!-- <mergeCell ref="A2:D2"/> --><?a b?><')],
    ['CDATA', (xml) => xml.replace(/<v>(\d)</g, '<v> <![CDATA[$1]]>\n<')],
    [
      'markup for other programs',
      (xml) =>
        xml.replace(
          '<xf/>',
          '<mc:AlternateContent><mc:Choice><xf/></mc:Choice><mc:Fallback><xf/></mc:Fallback></mc:AlternateContent>',
        ),
    ],
  ])('[CLI15] XML with %s is read alike', async (_, spelled) => {
    const file = zipOf(parts.map((part) => ({ ...part, text: spelled(part.text) })))
    expect(await outcomes(file)).toEqual(['currency', 'hidden', 700, 'cells'])
  })

  test.each(['latin1', 'utf16le'] as const)('[CLI15] XML in %s is read alike', async (encoding) => {
    const declaration = `<?xml version="1.0" encoding="${encoding === 'latin1' ? 'ISO-8859-1' : 'UTF-16'}"?>`
    const file = zipOf(parts.map((part) => ({ ...part, text: declaration + part.text, encoding })))
    expect((await read(file, 'r/{Ü}{Ref}'))[2]).toContain('"Ü" is empty')
  })

  test.each([
    ['there twice', '<row hidden="0" hidden="1"/>'],
    ['has the cell "A7"', '<row><c r="A7"/></row>'],
  ])('[CLI15] a workbook that programs read in different ways is refused: %s', async (why, row) => {
    await expect(read(workbookOf({ sheets: { One: sheetData(NAMES, row) } }), 'r/{Ref}')).rejects.toThrow(why)
  })
})
