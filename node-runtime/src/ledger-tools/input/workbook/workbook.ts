/** What the sheets of a workbook share: texts, number formats, and the epoch of dates. */
import { posix } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { getFormatFromId } from 'numfmt'
import { Archive, otherFormat } from './archive.ts'
import { decoded, isTrue, parse, unescaped } from './xml.ts'

export interface Sheet {
  readonly name: string
  readonly part: string
  readonly isHidden: boolean
}

export interface Workbook {
  readonly archive: Archive
  readonly sheets: readonly Sheet[]
  readonly texts: readonly string[]
  /** The number format of each style. */
  readonly formats: readonly string[]
  /** Dates count from 1904, not from 1900. */
  readonly is1904: boolean
  /** The program that wrote it asks for all formulas to be calculated when it is opened. */
  readonly isUncalculated: boolean
}

/** @throws BatonError BAD_REQUEST; Error when it is damaged */
export async function openWorkbook(name: string, bytes: Buffer): Promise<Workbook> {
  const archive = await Archive.open(name, bytes)
  if (archive.has('content.xml')) throw otherFormat(name, 'an OpenDocument file (.ods)')
  if (archive.has('xl/workbook.bin')) throw otherFormat(name, 'a binary workbook (.xlsb)')
  if (archive.has('index/document.iwa')) throw otherFormat(name, 'a file of Apple Numbers')
  const main = (await relationsOf(archive, '')).find(({ type }) => type === 'officeDocument')?.part
  if (main === undefined || /^(?:word|ppt)\//.test(main)) {
    throw new BatonError('BAD_REQUEST', `${name} is a ZIP archive or a document, but no workbook`, {
      remedy: 'submit the table itself, as .xlsx or CSV; unpack an archive first',
    })
  }
  const relations = await relationsOf(archive, main)
  const parts = new Map(relations.filter(({ type }) => type === 'worksheet').map(({ id, part }) => [id, part]))
  const sheets = new Map<string, Sheet>()
  let is1904 = false
  let isUncalculated = false
  await parse(archive, main, {
    open(element, attributes) {
      if (element === 'workbookPr') is1904 ||= isTrue(attributes().date1904)
      if (element === 'calcPr') isUncalculated = isTrue(attributes().fullCalcOnLoad)
      if (element !== 'sheet') return
      const { name = '', state = 'visible', ...others } = attributes()
      const part = parts.get(Object.entries(others).find(([key]) => key.endsWith(':id'))?.[1] ?? '')
      if (part === undefined) return
      if (sheets.has(part.toLowerCase())) throw new Error(`two of its sheets are the part ${part}`)
      sheets.set(part.toLowerCase(), { name: unescaped(decoded(name)), part, isHidden: state !== 'visible' })
    },
  })
  const partOf = (wanted: string) => relations.find(({ type, part }) => type === wanted && archive.has(part))?.part
  const [texts, styles] = [partOf('sharedStrings'), partOf('styles')]
  return {
    archive,
    sheets: [...sheets.values()],
    texts: texts === undefined ? [] : await textsIn(archive, texts),
    formats: styles === undefined ? [] : await formatsIn(archive, styles),
    is1904,
    isUncalculated,
  }
}

interface Relation {
  readonly id: string
  /** The last word of its URL. */
  readonly type: string
  readonly part: string
}

async function relationsOf(archive: Archive, part: string): Promise<readonly Relation[]> {
  const { dir, base } = posix.parse(part)
  const file = posix.join(dir, '_rels', `${base}.rels`)
  const relations: Relation[] = []
  if (!archive.has(file)) return relations
  await parse(archive, file, {
    open(element, attributes) {
      const { Id = '', Type = '', Target } = attributes()
      if (element !== 'Relationship' || Target === undefined) return
      relations.push({ id: Id, type: posix.basename(Type), part: posix.resolve('/', dir, decoded(Target)).slice(1) })
    },
  })
  return relations
}

/** Puts together a text, which may come in runs of different fonts. */
export class RichText {
  #text = ''
  #inPronunciation = false

  open(element: string): void {
    if (element === 'rPh') this.#inPronunciation = true
  }

  close(element: string, text: string): void {
    if (element === 'rPh') this.#inPronunciation = false
    if (element === 't' && !this.#inPronunciation) this.#text += text
  }

  take(): string {
    const text = unescaped(this.#text)
    this.#text = ''
    return text
  }
}

async function textsIn(archive: Archive, part: string): Promise<readonly string[]> {
  const texts: string[] = []
  const rich = new RichText()
  await parse(archive, part, {
    open: (element) => rich.open(element),
    close(element, text) {
      rich.close(element, text)
      if (element === 'si' && texts.push(rich.take()) > LIMITS.sheetCells) throw new Error('it has too many texts')
    },
  })
  return texts
}

async function formatsIn(archive: Archive, part: string): Promise<readonly string[]> {
  const own = new Map<number, string>()
  const ids: number[] = []
  await parse(archive, part, {
    open(element, attributes, parent) {
      const id = () => Number(attributes().numFmtId ?? 0)
      if (element === 'numFmt' && parent === 'numFmts') own.set(id(), decoded(attributes().formatCode ?? ''))
      if (element === 'xf' && parent === 'cellXfs') ids.push(id())
    },
  })
  return ids.map((id) => own.get(id) || getFormatFromId(id) || 'General')
}
