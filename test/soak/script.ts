/**
 * A run of the tester as text. The first line describes the network. The steps of each further line overlap, and the operator makes the network well
 * before the next line.
 *
 *     network c1=3 c2=2 arbiter=c1 from=0.6.0 rules=3
 *     roll c1 + down c2/master @3
 */

export interface Layout {
  /** The number of nodes in each cluster. */
  readonly sizes: Readonly<Record<string, number>>
  /** The cluster whose nodes are their own arbiter. */
  readonly arbiter?: string
  /** That of all clusters of a ledger, if it is not the default. */
  readonly durability?: string
  /** The release with which the network begins. */
  readonly from?: string
  /** The version of the ledger rules with which it begins, if not the newest. `upgrade` votes for the later ones. */
  readonly rules?: number
  /** The only cluster signs for a CometBFT validator. */
  readonly isValidator: boolean
  /** Where the validator's key is, if not in a file. */
  readonly key?: 'hsm'
  /** The validator's chain stands without it. */
  readonly vote?: 'needed'
}

export interface Step {
  readonly name: string
  /** `c1`, `c1/master`, `c1/standby` or `c1/last`; empty for the whole network. */
  readonly target: string
  readonly variant: string
  /** Seconds after the beginning of its line. */
  readonly after: number
}

export interface Script {
  readonly layout: Layout
  readonly lines: readonly (readonly Step[])[]
  /** What the operator must have done by the end: acts, and commands such as `baton rebuild`. */
  readonly follows: readonly string[]
}

const TARGET = /^c\d(\/(master|standby|last))?$/

export function lineText(line: readonly Step[]): string {
  const text = ({ name, target, variant, after }: Step) => [name, target, variant, after > 0 && `@${after}`]
  return line.map((step) => text(step).filter(Boolean).join(' ')).join(' + ')
}

export function scriptText({ layout, lines, follows }: Script): string {
  const { sizes, arbiter, durability, from, rules, key, vote, isValidator } = layout
  const values = Object.entries({ ...sizes, arbiter, durability, from, rules, key, vote }).filter(
    ([, value]) => value !== undefined,
  )
  const head = [isValidator ? 'validator' : 'network', ...values.map((pair) => pair.join('='))].join(' ')
  return [head, ...lines.map(lineText), ...(follows.length > 0 ? [`follows ${follows.join(', ')}`] : [])].join('\n')
}

/** @throws Error for a line that is no part of a script. The names of the steps are not checked here. */
export function parseScript(text: string): Script {
  const [head = '', ...rest] = text
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim())
    .filter(Boolean)
  const [kind, ...words] = head.split(/\s+/)
  const { arbiter, durability, from, rules, key, vote, ...sizes } = Object.fromEntries(
    words.map((word) => word.split('=')),
  ) as Record<string, string>
  const isSize = ([cluster, size]: [string, string]) => /^c\d$/.test(cluster) && /^[23]$/.test(size)
  if ((kind !== 'network' && kind !== 'validator') || !('c1' in sizes) || !Object.entries(sizes).every(isSize))
    throw new Error(`a script begins like "network c1=3 c2=2", not "${head}"`)
  const isFollows = (line: string) => line.startsWith('follows ')
  return {
    layout: {
      sizes: Object.fromEntries(Object.entries(sizes).map(([cluster, size]) => [cluster, Number(size)])),
      ...(arbiter && { arbiter }),
      ...(durability && { durability }),
      ...(from && { from }),
      ...(rules && { rules: Number(rules) }),
      ...(key === 'hsm' && { key }),
      ...(vote === 'needed' && { vote }),
      isValidator: kind === 'validator',
    },
    lines: rest.filter((line) => !isFollows(line)).map((line) => line.split('+').map(parseStep)),
    follows: rest.filter(isFollows).flatMap((line) => line.slice('follows '.length).split(/,\s*/)),
  }
}

function parseStep(text: string): Step {
  const [name = '', ...words] = text.trim().split(/\s+/)
  const target = TARGET.test(words[0] ?? '') ? words.shift()! : ''
  const after = /^@\d+$/.test(words.at(-1) ?? '') ? Number(words.pop()!.slice(1)) : 0
  if (words.length > 1) throw new Error(`"${text.trim()}" is no step`)
  return { name, target, variant: words[0] ?? '', after }
}
