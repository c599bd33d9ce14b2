/** Writes workbooks from the XML of their rows, so that tests can have what any program may write. */
import { crc32, deflateRawSync } from 'node:zlib'

export interface Part {
  readonly name: string
  readonly text: string
  readonly encoding?: BufferEncoding
  /** What the archive says about it, instead of the truth. */
  readonly size?: number
  readonly checksum?: number
}

export function zipOf(parts: readonly Part[]): Buffer {
  const [files, directory]: [Buffer[], Buffer[]] = [[], []]
  let offset = 0
  for (const { name, text, encoding, ...said } of parts) {
    const bytes = Buffer.from(text, encoding)
    const { size = bytes.length, checksum = crc32(bytes) } = said
    const packed = deflateRawSync(bytes)
    const fields = [words(20, 0, 8, 0, 0), longs(checksum, packed.length, size), words(name.length, 0)]
    const file = Buffer.concat([longs(0x04034b50), ...fields, Buffer.from(name), packed])
    directory.push(longs(0x02014b50), words(20), ...fields, words(0, 0, 0), longs(0, offset), Buffer.from(name))
    files.push(file)
    offset += file.length
  }
  const listed = Buffer.concat(directory)
  const end = [longs(0x06054b50), words(0, 0, parts.length, parts.length), longs(listed.length, offset), words(0)]
  return Buffer.concat([...files, listed, ...end])
}

const words = (...values: number[]) => Buffer.from(Uint16Array.from(values).buffer)
const longs = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer)

export interface Book {
  /** By name: what stands in `<worksheet>`. A name that begins with a dot is hidden. */
  readonly sheets: Readonly<Record<string, string>>
  /** What stands in each `<si>`. */
  readonly texts?: readonly string[]
  /** Of the styles from 1: a pattern, or the number of a built-in one. */
  readonly formats?: readonly (string | number)[]
  /** Of the styles after those of `formats`: what stands in `<font>`, `<fill>` and the whole `<border>`. */
  readonly looks?: readonly { readonly font?: string; readonly fill?: string; readonly border?: string }[]
  /** What stands in each `<dxf>`, for conditional formats. */
  readonly rules?: readonly string[]
  /** Further elements of `<workbook>`. */
  readonly properties?: string
}

export function partsOf({ sheets, texts = [], formats = [], looks = [], rules = [], properties = '' }: Book): Part[] {
  const relation = (id: string, type: string, target: string) =>
    `<Relationship Id="${id}" Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/${type}" Target="${target}"/>`
  const names = Object.keys(sheets)
  const listed = names.map(
    (name, at) => `<sheet name="${name}" state="${name[0] === '.' ? 'hidden' : 'visible'}" r:id="s${at}"/>`,
  )
  const relations = [
    ...names.map((_, at) => relation(`s${at}`, 'worksheet', `/xl/worksheets/${at}.xml`)),
    relation('t', 'sharedStrings', 'texts.xml'),
    relation('f', 'styles', 'styles.xml'),
  ]
  const patterns = formats.map((format, at) =>
    typeof format === 'number'
      ? ''
      : `<numFmt numFmtId="${200 + at}" formatCode="${format.replaceAll('"', '&quot;').replaceAll('<', '&lt;')}"/>`,
  )
  const styles = formats.map((format, at) => `<xf numFmtId="${typeof format === 'number' ? format : 200 + at}"/>`)
  styles.push(...looks.map((_, at) => `<xf fontId="${at + 1}" fillId="${at + 1}" borderId="${at + 1}"/>`))
  const list = (name: string, items: readonly string[]) =>
    `<${name}s>${items.map((item) => `<${name}>${item}</${name}>`).join('')}</${name}s>`
  const parts = [
    list('font', ['', ...looks.map(({ font = '' }) => font)]),
    list('fill', ['', ...looks.map(({ fill = '' }) => fill)]),
    `<borders><border/>${looks.map(({ border = '<border/>' }) => border).join('')}</borders>`,
    list('dxf', rules),
  ]
  return Object.entries({
    '_rels/.rels': `<Relationships>${relation('w', 'officeDocument', 'xl/workbook.xml')}</Relationships>`,
    'xl/workbook.xml': `<workbook>${properties}<sheets>${listed.join('')}</sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships>${relations.join('')}</Relationships>`,
    'xl/texts.xml': `<sst>${texts.map((text) => `<si>${text}</si>`).join('')}</sst>`,
    'xl/styles.xml': `<styleSheet><numFmts>${patterns.join('')}</numFmts>${parts.join('')}<cellXfs><xf/>${styles.join('')}</cellXfs></styleSheet>`,
    ...Object.fromEntries(
      names.map((name, at) => [`xl/worksheets/${at}.xml`, `<worksheet>${sheets[name]}</worksheet>`]),
    ),
  }).map(([name, text]) => ({ name, text }))
}

export function workbookOf(book: Book): Buffer {
  return zipOf(partsOf(book))
}

/** A text that begins with `<` is the XML of a cell, or of a whole row. */
export function sheetData(...rows: readonly (string | readonly (string | number)[])[]): string {
  const cell = (value: string | number) => {
    if (typeof value === 'number') return `<c><v>${value}</v></c>`
    return value.startsWith('<') ? value : `<c t="inlineStr"><is><t>${value}</t></is></c>`
  }
  return `<sheetData>${rows.map((row) => (typeof row === 'string' ? row : `<row>${row.map(cell).join('')}</row>`)).join('')}</sheetData>`
}
