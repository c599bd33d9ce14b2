/** What `--preview` finds in a file. */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { type AnyAction, isToSeal } from '../../client/action.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import type { InputLine } from '../input/input-line.ts'
import { type InputOptions, readLines } from '../input/lines.ts'
import { shortDigest } from '../input/table/key-doubts.ts'
import { Survey } from '../input/table/survey.ts'
import { decimalsFrom } from './input.ts'
import { actionsIn } from './line-digest.ts'
import { Listed } from './listed.ts'
import { type LineContent, readLine } from './prepare-line.ts'

const SHOWN = 3
const LISTED_MAX = 20

export interface Sample {
  readonly line: InputLine
  readonly content: LineContent
}

interface Wrong {
  readonly line: InputLine
  readonly why: string
}

export interface Findings {
  readonly survey: Survey
  lines: number
  readonly first: Sample[]
  /** Null when it is among the first ones. */
  last: Sample | null
  readonly wrong: Listed<Wrong>
  readonly leftOut: Listed<{ readonly line: number; readonly what: string }>
  doubts: number
  /** How many records are written with a sealed value, and how many in all. */
  readonly records: { sealed: number; all: number }
  /** In minor units, by kind of action and asset. */
  readonly sums: Map<string, { readonly kind: string; readonly asset: string | null; count: number; amount: bigint }>
  /** Of the assets that a node was asked for. */
  readonly decimals: Map<string, number | null>
}

/** @param client is asked for the decimals of assets */
export async function examine(file: string, input: InputOptions, client: BatonClient | null): Promise<Findings> {
  const survey = new Survey()
  const found: Findings = {
    survey,
    lines: 0,
    first: [],
    last: null,
    wrong: new Listed(LISTED_MAX),
    leftOut: new Listed(LISTED_MAX),
    doubts: 0,
    records: { sealed: 0, all: 0 },
    sums: new Map(),
    decimals: new Map(),
  }
  const repeats = new Repeats(survey)
  const onLeftOut = (line: number, what: string) => found.leftOut.add({ line, what })
  const onSheet = (name: string) => {
    survey.sheet = name
  }
  const asking: Pick<InputOptions, 'decimalsOf'> =
    client === null ? {} : { decimalsOf: ifAnswered(decimalsFrom(client), found.decimals) }
  for await (const line of readLines(file, {
    ...input,
    ...asking,
    survey,
    onLeftOut,
    onWarning: () => undefined,
    onSheet,
  })) {
    found.lines += 1
    if (line.doubt !== undefined) found.doubts += 1
    const content = readLine(line)
    if (!content.ok) {
      found.wrong.add({ line, why: content.why })
      continue
    }
    const sample = { line, content: content.value }
    if (found.first.length < SHOWN) found.first.push(sample)
    else found.last = sample
    for (const action of actionsIn(content.value)) {
      const puts = (action.kind === 'propose' ? action.actions : [action]).filter(({ kind }) => kind === 'put')
      found.records.all += puts.length
      found.records.sealed += puts.filter(isToSeal).length
      repeats.add(action, line.number)
      addUp(found, action, line.number)
    }
  }
  for (const { asset } of found.sums.values()) if (asset !== null) await asking.decimalsOf?.(asset)
  return found
}

/** A preview works without a network, also when `--url` names one. */
function ifAnswered(ask: Ask, answers: Map<string, number | null>): Ask {
  let isSilent = false
  return async (asset) => {
    try {
      if (!isSilent) answers.set(asset, await ask(asset))
    } catch (error) {
      if (!(error instanceof BatonError)) throw error
      isSilent = true
    }
    return answers.get(asset) ?? null
  }
}

type Ask = NonNullable<InputOptions['decimalsOf']>

function addUp({ sums, decimals, survey }: Findings, action: AnyAction, line: number): void {
  if (!('amount' in action)) return
  const { kind } = action
  const asset = 'asset' in action ? (action.asset ?? null) : null
  if (survey.header !== null && asset !== null && !decimals.has(asset)) {
    survey.note('no node was asked for the decimals of the asset, or none answered: --url names one', line)
  }
  const sum = sums.get(`${kind} ${asset}`) ?? { kind, asset, count: 0, amount: 0n }
  sum.count += 1
  sum.amount += BigInt(action.amount)
  if (sums.size < LIMITS.tableAssets) sums.set(`${kind} ${asset}`, sum)
}

/** Notes records that are written twice, and references that are used twice. */
class Repeats {
  readonly #survey: Survey
  readonly #digests = new Set<number>()

  constructor(survey: Survey) {
    this.#survey = survey
  }

  add(action: AnyAction, line: number): void {
    if (action.kind === 'put') {
      this.#add(
        `record ${action.key}`,
        line,
        'an earlier line writes the same record, and this one a new version of it',
      )
    } else if ('reference' in action) {
      this.#add(
        `reference ${action.reference}`,
        line,
        'an earlier line has the same reference, which executes only once',
      )
    }
  }

  #add(name: string, line: number, note: string): void {
    const digest = shortDigest(name)
    if (this.#digests.has(digest)) this.#survey.note(note, line)
    else if (this.#digests.size < LIMITS.comparedKeys) this.#digests.add(digest)
    else this.#survey.note('there are too many keys to find all that occur twice', line)
  }
}
