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
import { actionsIn, proposedIn } from './line-digest.ts'
import { Listed } from './listed.ts'
import { PaymentChecks } from './payment-checks.ts'
import { planOf } from './plan.ts'
import type { LineContent } from './prepare-line.ts'
import type { ReadingOptions } from './reading-options.ts'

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
  readonly doubts: number
  /** How many records are written with a sealed value, and how many in all. */
  readonly records: { sealed: number; all: number }
  readonly sums: PaymentChecks['sums']
  /** Of the assets that a node was asked for. */
  readonly decimals: Map<string, number | null>
}

/** @param client is asked for the decimals of assets, and whether it knows the receivers */
export async function examine(
  file: string,
  given: InputOptions,
  options: ReadingOptions,
  client: BatonClient | null,
): Promise<Findings> {
  const survey = new Survey()
  const decimals = new Map<string, number | null>()
  const input: InputOptions = {
    ...given,
    ...(client !== null && { decimalsOf: ifAnswered(decimalsFrom(client), decimals) }),
    survey,
    onLeftOut: (line, what) => found.leftOut.add({ line, what }),
    onSheet(name) {
      survey.sheet = name
    },
  }
  const answers = await client?.health().catch(() => null)
  const checks = new PaymentChecks(options, input, answers ? client : null)
  const found: Omit<Findings, 'doubts'> = {
    survey,
    lines: 0,
    first: [],
    last: null,
    wrong: new Listed(LISTED_MAX),
    leftOut: new Listed(LISTED_MAX),
    records: { sealed: 0, all: 0 },
    sums: checks.sums,
    decimals,
  }
  const repeats = new Repeats(survey)
  const { doubted } = await planOf(readLines(file, input), null, checks, (line, content) => {
    if (content !== null) found.lines += 1
    if (content?.ok !== true) return found.wrong.add({ line, why: content?.why ?? line.wrong! })
    const sample = { line, content: content.value }
    if (found.first.length < SHOWN) found.first.push(sample)
    else found.last = sample
    for (const action of actionsIn(content.value)) {
      const puts = proposedIn(action).filter(({ kind }) => kind === 'put')
      found.records.all += puts.length
      found.records.sealed += puts.filter(isToSeal).length
      repeats.add(action, line.number)
      if (
        survey.header !== null &&
        'amount' in action &&
        'asset' in action &&
        action.asset &&
        !decimals.has(action.asset)
      )
        survey.note('no node was asked for the decimals of the asset, or none answered: --url names one', line.number)
    }
  })
  for (const { asset } of found.sums.values()) if (asset !== null) await input.decimalsOf?.(asset)
  return { ...found, doubts: doubted.count }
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
