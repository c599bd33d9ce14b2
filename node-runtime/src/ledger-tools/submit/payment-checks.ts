import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { Result } from '@baton/shared/base/result'
import { hasReference } from '@baton/shared/core/ledger/owned/references'
import type { AnyAction } from '../../client/action.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { inBatches } from '../../platform/at-once.ts'
import { inDecimals } from '../../platform/text/in-decimals.ts'
import { doubted } from '../input/doubt.ts'
import type { InputLine } from '../input/input-line.ts'
import { nameOf } from '../input/input-line.ts'
import type { InputOptions } from '../input/lines.ts'
import { inMinorUnits } from '../input/table/format.ts'
import { actionsIn, isPayment, proposedIn } from './line-digest.ts'
import type { LineContent } from './prepare-line.ts'
import type { ReadingOptions } from './reading-options.ts'
import { formatCount } from './tally.ts'

const LOOKUPS_AT_ONCE = 32
const DECIMALS = LIMITS.assetDecimals

interface Receiving {
  readonly to: string
  readonly asset?: string | undefined
}

export class PaymentChecks {
  /** In minor units, by kind of action and asset. */
  readonly sums = new Map<
    string,
    { readonly kind: string; readonly asset: string | null; count: number; amount: bigint }
  >()
  readonly #options: Pick<ReadingOptions, 'references' | 'count' | 'total'>
  readonly #input: InputOptions
  /** Null: no node can be asked. */
  readonly #client: Pick<BatonClient, 'query'> | null
  /** Receivers without a checksum. Null: it needs no question any more. */
  readonly #receivers = new Map<string, { readonly line: InputLine; readonly action: Receiving } | null>()
  #unasked: string[] = []
  #unreferenced: { readonly first: InputLine; readonly mints: boolean; count: number } | null = null
  #last: { readonly line: InputLine; readonly content: Result<LineContent> } | null = null
  #firstWrong: string | null = null
  #lines = 0

  constructor(options: ReadingOptions, input: InputOptions, client: Pick<BatonClient, 'query'> | null) {
    this.#options = options
    this.#input = input
    this.#client = client
  }

  /** The key needs no question. */
  knows(key: string): void {
    this.#receivers.set(key, null)
  }

  /** Takes each line, in order. */
  take(line: InputLine, content: Result<LineContent>): void {
    this.#lines += 1
    this.#last = { line, content }
    if (!content.ok) {
      this.#firstWrong ??= `${nameOf(line)} is wrong: ${content.why}`
      return
    }
    const actions = actionsIn(content.value).flatMap(proposedIn)
    for (const action of actions) {
      if (action.kind === 'admit') this.knows(action.key)
      if ('amount' in action) this.#addUp(action.kind, 'asset' in action ? (action.asset ?? null) : null, action.amount)
      for (const one of receiversOf(action)) {
        if (one.to.startsWith('member:') || this.#receivers.has(one.to) || !line.text.includes(one.to)) continue
        this.#receivers.set(one.to, { line, action: one })
        this.#unasked.push(one.to)
      }
    }
    // The ledger executes a transfer once by its sequence number.
    const isOnce = actions.some((action) => hasReference(action) || action.kind === 'transfer')
    if (isOnce || this.#options.references === false || !actions.some(isPayment)) return
    this.#unreferenced ??= { first: line, mints: actions.some(({ kind }) => kind === 'mint'), count: 0 }
    this.#unreferenced.count += 1
  }

  /** The lines so far that must not be sent. @throws BatonError as `client.query` */
  async refused(): Promise<readonly InputLine[]> {
    if (this.#unreferenced !== null) {
      const { first, mints, count } = this.#unreferenced
      const which = count === 1 ? 'the payment has' : `it and ${formatCount(count - 1)} more payments have`
      const wrong = `${which} no reference, so the ledger cannot tell a repeat: ${mints ? 'mint can have none, so give --no-references' : 'add "reference", such as the number of the invoice (or --no-references, as before version 3 of the ledger rules)'}`
      return [{ ...first, wrong, isNeeded: true }]
    }
    const asked = this.#unasked.splice(0).flatMap((key) => this.#receivers.get(key) ?? [])
    if (asked.length === 0 || this.#input.accept?.includes('receivers')) return []
    if (this.#client === null) {
      this.#input.survey?.note(
        'no node was asked whether it knows the receivers: --url names one',
        asked[0]!.line.number,
      )
      return []
    }
    const isMet = await inBatches(asked, LOOKUPS_AT_ONCE, ({ action }) => hasMet(this.#client!, action))
    const why = (to: string) =>
      `the ledger has never met the receiver ${to}, and this form has no checksum: ask the receiver for the account that begins with baton1`
    return asked.flatMap(({ line, action }, at) =>
      isMet[at] ? [] : doubted(line, { kind: 'receivers', why: why(action.to) }),
    )
  }

  /** The same after the last line, with what only the whole input shows. @param duplicates lines that repeat a payment with its reference */
  async refusedAtEnd(duplicates: readonly number[]): Promise<readonly InputLine[]> {
    const { line = { number: 1, item: null, order: 1, text: '' }, content } = this.#last ?? {}
    const found = [...(await this.refused())]
    const payments = [...this.sums.values()].reduce((sum, { count }) => sum + count, 0)
    if (line.isCut && content?.ok === false && !line.doubt && payments > 0 && !this.#input.accept?.includes('cut'))
      found.push(doubted(line, { kind: 'cut', why: `the file ends in this line, and may be cut off: ${content.why}` }))
    const { count, total } = this.#options
    if ((count ?? total) !== undefined && duplicates[0] !== undefined) {
      const wrong =
        'it repeats an earlier payment with its reference, so less would be paid than the totals say: give it a reference of its own'
      found.push({ number: duplicates[0], item: null, order: 0, text: '', wrong })
    }
    const has = payments || this.#lines
    const other =
      count === undefined || count === has
        ? null
        : `--count is ${count}, but the file has ${has} ${payments ? 'payments' : 'lines'}`
    for (const why of [other, total === undefined ? null : await this.#otherTotal(total)])
      if (why !== null) found.push({ ...line, wrong: `${why}: ${this.#firstWrong ?? 'ask for the whole list again'}` })
    return found
  }

  #addUp(kind: string, asset: string | null, amount: number): void {
    const sum = this.sums.get(`${kind} ${asset}`) ?? { kind, asset, count: 0, amount: 0n }
    sum.count += 1
    sum.amount += BigInt(amount)
    this.sums.set(`${kind} ${asset}`, sum)
  }

  /** A total is written like the amounts of the file, or with a decimal point. As with banks, it adds up all currencies. */
  async #otherTotal(total: string): Promise<string | null> {
    const { mapping, decimalsOf } = this.#input
    const format = mapping?.formats[mapping.amount?.column ?? '']
    const read = format?.read(total)
    const [, digits] = /^(\d+(?:\.\d+)?)$/.exec(read?.ok ? read.value : total) ?? []
    const given = inMinorUnits(digits ?? '0', DECIMALS)
    if (digits === undefined || !given.ok)
      throw new BatonError('BAD_REQUEST', `--total ${total} is no number like 1234.56`)
    const isMajor =
      digits.includes('.') || (format?.kind === 'number' && (format.minorUnits ?? 'written') !== 'written')
    let sum = 0n
    for (const { asset, amount } of this.sums.values()) {
      const decimals = isMajor ? (mapping?.amount?.decimals ?? (asset === null ? 0 : await decimalsOf?.(asset))) : 0
      if (decimals == null) return `--total ${total} has decimals, but no node has reported those of ${asset}`
      sum += amount * 10n ** BigInt(DECIMALS - decimals)
    }
    if (sum === BigInt(given.value)) return null
    return `--total is ${digits}, but the payments add up to ${inDecimals(sum, DECIMALS).replace(/\.?0+$/, '')}${isMajor ? '' : ' minor units'}`
  }
}

/** Who gets money or a record. */
function receiversOf(action: AnyAction): readonly Receiving[] {
  if (action.kind === 'give') return action.writers.parties.map((to) => ({ to }))
  return 'to' in action ? [action] : []
}

/** A member has admitted the key or owns it, or the key holds something. */
async function hasMet(client: Pick<BatonClient, 'query'>, action: Receiving): Promise<boolean> {
  // Another application may not know a query.
  const value = async (path: string) => (await client.query(path).catch(nullFor('BAD_REQUEST', 'NOT_FOUND')))?.value
  const { to } = action
  if (Object(await value(`key/${to}`)).length > 0) return true
  if (action.asset !== undefined) return Number(await value(`balance/${to}/${action.asset}`)) > 0
  const { balance = 0, sequence = 0 } = Object(await value(`account/${to}`))
  return balance + sequence > 0
}
