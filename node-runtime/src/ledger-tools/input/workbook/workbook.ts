/** What the sheets of a workbook share: texts, looks, and the epoch of dates. */
import { posix } from 'node:path'
import { unescape as unescapeUrl } from 'node:querystring'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { Archive, otherFormat } from './archive.ts'
import { type Look, Looks } from './looks.ts'
import { type Attributes, Elements, isTrue, type Listener, parse, unescaped } from './xml.ts'

const RUNS_MAX = 256

export interface Sheet {
  readonly name: string
  readonly part: string
  readonly isHidden: boolean
}

/** With the fonts of its parts, if they have their own. */
export type Text = string | { readonly text: string; readonly runs: readonly Look[] }

export interface Workbook {
  readonly archive: Archive
  readonly sheets: readonly Sheet[]
  readonly texts: readonly Text[]
  readonly looks: Looks
  /** Dates count from 1904, not from 1900. */
  readonly is1904: boolean
  /** The program that wrote it asks for all formulas to be calculated when it is opened. */
  readonly isUncalculated: boolean
  /** Formulas are calculated only on demand, or their calculation was interrupted. */
  readonly isManual: boolean
  /** Results are rounded to what their cells show. */
  readonly roundsResults: boolean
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
  let calculation: Attributes = {}
  await parse(archive, main, {
    open(element, attributes) {
      if (element === 'workbookPr') is1904 ||= isTrue(attributes().date1904)
      if (element === 'calcPr') calculation = attributes()
      if (element !== 'sheet') return
      const { name = '', state = 'visible', ...others } = attributes()
      const part = parts.get(Object.entries(others).find(([key]) => key.endsWith(':id'))?.[1] ?? '')
      if (part === undefined) return
      if (sheets.has(part.toLowerCase())) throw new Error(`two of its sheets are the part ${part}`)
      sheets.set(part.toLowerCase(), { name: unescaped(name), part, isHidden: state.trim() !== 'visible' })
    },
  })
  const partOf = (wanted: string) => relations.find(({ type, part }) => type === wanted && archive.has(part))?.part
  const texts = partOf('sharedStrings')
  const looks = await Looks.of(archive, [partOf('styles'), partOf('theme')])
  const { fullCalcOnLoad, calcMode, calcCompleted = '1', fullPrecision = '1' } = calculation
  return {
    archive,
    sheets: [...sheets.values()],
    texts: texts === undefined ? [] : await textsIn(archive, texts, looks),
    looks,
    is1904,
    isUncalculated: isTrue(fullCalcOnLoad),
    isManual: calcMode === 'manual' || !isTrue(calcCompleted),
    roundsResults: !isTrue(fullPrecision),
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
      const written = posix.resolve('/', dir, Target).slice(1)
      // The target is a URL, in which a space is %20.
      relations.push({
        id: Id,
        type: posix.basename(Type),
        part: archive.has(written) ? written : unescapeUrl(written),
      })
    },
  })
  return relations
}

/** Puts together a text, which may come in runs of different fonts. */
export class RichText implements Listener {
  readonly #fonts: Elements
  #text = ''
  #font: Look = {}
  /** The different ones, by their JSON. */
  readonly #runs = new Map<string, Look>()
  #inPronunciation = false

  constructor(looks: Looks) {
    this.#fonts = new Elements(['rPr'], (font) => {
      this.#font = looks.ofFont(font)
    })
  }

  open(element: string, attributes: () => Attributes): void {
    if (element === 'rPh') this.#inPronunciation = true
    this.#fonts.open(element, attributes)
  }

  /** @throws Error */
  close(element: string, text: string): void {
    this.#fonts.close(element, text)
    if (element === 'rPh') this.#inPronunciation = false
    if (element === 'r') this.#font = {}
    if (element !== 't' || this.#inPronunciation) return
    this.#text += text
    if (text.trim() !== '') this.#runs.set(JSON.stringify(this.#font), this.#font)
    if (this.#runs.size > RUNS_MAX) throw new Error('a text has too many fonts')
  }

  take(): Text {
    const text = unescaped(this.#text)
    const runs = this.#runs.size > Number(this.#runs.has('{}')) ? [...this.#runs.values()] : null
    this.#text = ''
    this.#runs.clear()
    return runs === null ? text : { text, runs }
  }
}

async function textsIn(archive: Archive, part: string, looks: Looks): Promise<readonly Text[]> {
  const texts: Text[] = []
  const rich = new RichText(looks)
  await parse(archive, part, {
    open: (element, attributes) => rich.open(element, attributes),
    close(element, text) {
      rich.close(element, text)
      if (element === 'si' && texts.push(rich.take()) > LIMITS.sheetCells) throw new Error('it has too many texts')
    },
  })
  return texts
}
