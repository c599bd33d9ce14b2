/** The words with which reports label their totals and footers. */
import { comparable } from '../../../platform/text/invisible.ts'

const set = (words: string) => new Set(words.split(/\s+/))

const TOTALS =
  set(`total totals subtotal subtotals sub-total grandtotal sum sums average summe summen gesamt insgesamt zusammen
  gesamtsumme zwischensumme teilsumme endsumme seitensumme tagessumme monatssumme jahressumme kontrollsumme gesamtbetrag endbetrag
  ergebnis gesamtergebnis teilergebnis übertrag uebertrag durchschnitt mittelwert anfangssaldo endsaldo schlusssaldo saldovortrag
  totale totaal totaux totales sous-total somme suma soma итого всего ∑ σ`)
/** Words for totals that are also usual in names and descriptions. */
const NAMES = set('total sum average ergebnis zusammen somme suma soma')
/** Usual in the last rows of a report, and as usual elsewhere. */
const HINTS = set('count anzahl trailer balance saldo kontostand 笔数 总笔数 记录数 余额')
/** They may stand beside a word for totals. */
const FILLERS =
  set(`grand sub overall running control page net gross amount amounts due payable value of for in all the rows records
  items entries lines invoices payments transactions count number debit credit seite netto brutto betrag beträge aller alle der für
  posten zeilen rechnungen zahlungen buchungen anzahl soll haben général general eur usd gbp chf cny rmb jpy euro € $ £ ¥
  january february march april may june july august september october november december
  januar februar märz mai juni juli oktober dezember`)
const PERIOD = /^(?:(?:\d{1,2}[./]){0,2}(?:19|20)\d\d(?:-\d\d){0,2}|q[1-4]|\d{1,2})$/
const BALANCE =
  /^(?:(?:opening|closing|ending|beginning) balance|(?:balance )?(?:brought|carried) forward|(?:alter|neuer) (?:saldo|kontostand)|期[初末]余额|[承过]前页|过次页)$/
const HAN_TOTAL = '(?:[合总總小累共][计計]|汇总|匯總|[总總][额額数數和]|总金额|總金額)'
const HAN_LABEL = new RegExp(
  `^(?:本[页頁日月期年]|以上|金[额額]|[\\d年月日]+)?${HAN_TOTAL}(?:金[额額]|人民币|大写|小写|\\d+[笔筆条]|/?(?:sub)?total)*$`,
)
const HAN_PHRASE = new RegExp(`^(.+?) ?${HAN_TOTAL}$|^${HAN_TOTAL} ?(.+)$`)
const COMPANY =
  /(?:^|[ ,])(?:gmbh|mbh|ag|kg|ohg|ug|se|e\.?[kv]|ltd|limited|llc|llp|inc|corp|corporation|co|plc|s\.?a\.?s?|sarl|s\.?p\.?a|srl|[bn]\.?v|group|holding)\.?$|公司|集团|银行/
const FOOTER = new RegExp(
  [
    '^(?:page|seite) \\d+(?: ?(?:of|von|/) ?\\d+)?$',
    '^(?:end of (?:the )?(?:report|file|list|statement|data|export)|ende de[rs] \\p{L}+|(?:listen|datei|berichts)ende)$',
    '^(?:report |list |bericht |liste )?(?:generated|printed|created|exported|prepared|approved|checked|reviewed|erstellt|gedruckt|exportiert|geprüft|freigegeben)(?: ?:| (?:on|at|by|am|von|durch|mit)\\b| \\d)',
    '^(?:source|notes?|as of|signature|(?:record |row )?count|number of \\p{L}+|quelle|hinweis|anmerkung|stand|druckdatum|unterschrift|anzahl(?: \\p{L}+){0,2}) ?:',
    '^\\d+ (?:rows?|records?|items?|entries|zeilen?|datensätze|einträge|posten)(?: (?:affected|selected|exported|exportiert))?$',
    '^(?:all (?:amounts|figures) (?:are )?in|alle (?:beträge|angaben) (?:in|ohne)) ',
    '^(?:(?:grand |sub)?total|summe|gesamt(?:summe)?) ?: ?\\S',
    `^(?:制表|製表|填表|审核|審核|复核|经办|打印|导出|生成|备注|注|说明|数据来源|负责|出纳|${HAN_TOTAL})(?:人|员|日期|时间|单位|金额|笔数)? ?:`,
    '^(?:(?:制表|製表|填表|审核|複核|复核|经办)人|以下空白|第 ?\\d+ ?[页頁][ ,/]*(?:共 ?\\d+ ?[页頁])?|共计? ?\\d+ ?[笔筆条條页行](?:记录)?)$',
  ].join('|'),
  'u',
)
const LABEL_CHARACTERS = 200

/** `mayBeName`: a customer or an item may well be called so. */
export type Label =
  /** Only words for totals. */
  | { readonly kind: 'total'; readonly mayBeName: boolean }
  /** A word for totals among other words, such as `Alpha Total`. */
  | { readonly kind: 'phrase'; readonly mayBeName: boolean; readonly rest: string }
  | { readonly kind: 'footer' }

/** Null for all other text, also for a company such as `Total GmbH`. */
export function labelOf(cell: string): Label | null {
  if (cell.length > LABEL_CHARACTERS) return null
  const text = comparable(cell).replace(/^[-=*#_ ]+|[-=*#_ ]+$/g, '')
  if (COMPANY.test(text)) return null
  const bare = text.replace(/ ?\(.*\)|[:.]+$/g, '').trim()
  const words = bare.split(/ (?:[-/] )?/)
  const isTotal =
    words.some((word) => TOTALS.has(word)) &&
    words.every((word) => TOTALS.has(word) || FILLERS.has(word) || PERIOD.test(word))
  if (isTotal || BALANCE.test(bare) || HAN_LABEL.test(bare.replaceAll(' ', ''))) {
    return { kind: 'total', mayBeName: NAMES.has(text) }
  }
  if (FOOTER.test(text.replace(/^\((.*)\)$/, '$1'))) return { kind: 'footer' }
  const word = words.find((each) => TOTALS.has(each) || HINTS.has(each))
  if (word !== undefined) {
    const rest = words.filter((each) => each !== word).join(' ')
    return { kind: 'phrase', rest: rest.replace(/^f(?:or|ür) /, ''), mayBeName: HINTS.has(word) || NAMES.has(word) }
  }
  const [, before, behind] = HAN_PHRASE.exec(bare) ?? []
  const rest = before ?? behind
  return rest === undefined ? null : { kind: 'phrase', rest, mayBeName: before === undefined }
}

/** A currency, a dash, a count or an amount in Chinese capitals: what stands beside totals and says nothing of its own. */
export function isFiller(cell: string): boolean {
  return (
    /^(?:[-–—/*=]+|\p{Sc}|[A-Z]{3}|元|\d+ ?[笔筆条]|(?:人民币)?[零壹贰叁肆伍陆柒捌玖拾佰仟万亿元圆角分整]{3,})$/u.test(
      cell.trim(),
    ) ||
    comparable(cell)
      .split(' ')
      .every((word) => FILLERS.has(word) || /^\d+$/.test(word))
  )
}
