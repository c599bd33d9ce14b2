/** All steps by name, and how a seed draws a script from them. */
import { LAST_RELEASE, RELEASES } from '../support/released/releases.ts'
import { Random } from '../support/world/random.ts'
import { DISASTERS } from './disasters.ts'
import { FAULTS } from './faults.ts'
import { HOST_OPERATIONS } from './host-operations.ts'
import type { Kind } from './kinds.ts'
import { LEDGER_OPERATIONS } from './ledger-operations.ts'
import { type Layout, parseScript, type Script, type Step } from './script.ts'

export const OPERATIONS = { ...HOST_OPERATIONS, ...LEDGER_OPERATIONS, ...DISASTERS }
export const KINDS: Readonly<Record<string, Kind>> = { ...OPERATIONS, ...FAULTS }

const SIZES = [{ c1: 3 }, { c1: 2 }, { c1: 2, c2: 2 }, { c1: 3, c2: 2 }, { c1: 2, c2: 2, c3: 2, c4: 2 }] as const
const FAULTS_IN_A_LINE = [0, 1, 1, 1, 2]
const AFTER_S_MAX = 6

/** @throws Error for a step that does not exist, or does not fit the network */
export function checkScript({ layout, lines }: Script): void {
  for (const { name, target, variant } of lines.flat()) {
    const kind = KINDS[name]
    if (kind === undefined) throw new Error(`there is no step "${name}"; there are: ${Object.keys(KINDS).join(', ')}`)
    const isTarget = target === '' ? kind.targets.length === 0 : target.slice(0, 2) in layout.sizes
    if (!fits(kind, layout) || !isTarget) throw new Error(`"${name} ${target}" does not fit this network`)
    if (!(kind.variants ?? ['']).includes(variant))
      throw new Error(`"${name}" has the variants: ${kind.variants?.join(', ') ?? 'none'}`)
  }
}

export function drawScript(seed: number, count: number, isValidator: boolean): Script {
  const random = new Random(seed)
  const layout = isValidator ? validatorLayout(seed) : drawLayout(random)
  const drawn = new Set<string>()
  const deck = (kinds: Readonly<Record<string, Kind>>) => {
    let left: string[] = []
    // Every kind comes once before any comes again.
    return (isFit: (name: string) => boolean) => {
      const may = (name: string) => fits(kinds[name]!, layout) && drawn.has(kinds[name]!.after ?? '') && isFit(name)
      if (!left.some(may)) left = [...left, ...Object.keys(kinds).filter((name) => !left.includes(name))]
      const name = random.pick(left.filter(may))
      left = left.filter((other) => other !== name)
      return name
    }
  }
  const [operation, fault] = [deck(OPERATIONS), deck(FAULTS)]
  const step = (name: string, after: number): Step => {
    const { targets, variants = [''] } = KINDS[name]!
    const cluster = random.pick(Object.keys(layout.sizes))
    const role = random.pick(['master', 'master', 'standby', 'last'])
    const target = { node: `${cluster}/${role}`, cluster, none: '' }[random.pick(targets) ?? 'none']
    return { name, target, variant: random.pick(variants), after }
  }
  const later = () => random.integer(AFTER_S_MAX + 1)
  drawn.add('')
  const lines = Array.from({ length: count }, (_, at): readonly Step[] => {
    if (at === 0 && layout.from !== undefined) return [step('upgrade', 0), step('kill', later())]
    const first = operation((name) => name !== 'upgrade')
    const isPartner = (name: string) => name !== first && !OPERATIONS[name]!.isAlone
    const second = !OPERATIONS[first]!.isAlone && random.chance(0.4) ? [step(operation(isPartner), later())] : []
    const faults = Array.from({ length: random.pick(FAULTS_IN_A_LINE) }, () =>
      step(
        fault((name) => name !== 'night'),
        later(),
      ),
    )
    const night = faults.length > 0 && random.chance(0.25) ? [step('night', AFTER_S_MAX)] : []
    const line = [step(first, 0), ...second, ...faults, ...night]
    for (const { name } of line) drawn.add(name)
    return line
  })
  return { layout, lines, follows: [] }
}

/** Two disasters in a small network, each after the operations that make its copies. Consecutive seeds begin with different disasters. */
export function drawCopiesScript(seed: number): Script {
  const random = new Random(seed)
  const node = () => random.pick(['c1/master', 'c1/standby'])
  const some = () => random.pick(['c1', node()])
  const order = (name: string, target = '') => `${name} ${target} ${random.pick(KINDS[name]!.variants!)}`
  const copy = () => `${random.pick(['archive', 'archive', 'rotate'])} ${some()}`
  const stories = [
    // The node that restarts with an archive comes back as a standby, so another node has the backup.
    () => [`archive ${node()}`, `${random.pick(['backup', 'rotate'])} c1/master + night`, order('restore-all')],
    () => [`retention c1/standby 10s + night`, `rotate ${some()} + night`, 'lost-disk c1/master', 'rotate c1'],
    () => ['module', 'wrong-standby c1'],
    () => [copy(), random.chance(0.7) ? order('snapshot-all') : order('snapshot', some())],
    () => [order(random.pick(['old-plane', 'old-plane', 'empty-plane']), node())],
  ]
  const lines = [stories[(seed - 1) % stories.length]!, random.pick(stories)].flatMap((story) => story())
  // A third node would keep the blocks that a retention drops.
  const larger = lines[0]!.startsWith('retention') ? [] : ['c1=3', 'c1=2 c2=2']
  const sizes = random.pick(['c1=2', 'c1=2', 'c1=2', 'c1=2', ...larger])
  const durability = random.chance(lines[0] === 'module' ? 0.8 : 0.2) ? 'durability=required' : ''
  return parseScript([`network ${sizes} ${durability}`, ...lines].join('\n'))
}

function drawLayout(random: Random): Layout {
  const sizes = random.pick(SIZES)
  // With `required`, a cluster of two nodes refuses all maintenance.
  const isRequired = Object.values(sizes).every((size) => size === 3) && random.chance(0.5)
  return {
    sizes,
    ...(sizes.c1 === 3 && random.chance(0.4) && { arbiter: 'c1' }),
    ...(isRequired && { durability: 'required' }),
    ...(!isRequired && random.chance(0.3) && { from: LAST_RELEASE.version, rules: random.pick(RELEASES).rules }),
    isValidator: false,
  }
}

/** Four consecutive seeds have every combination. */
function validatorLayout(seed: number): Layout {
  return {
    sizes: { c1: 3 },
    arbiter: 'c1',
    isValidator: true,
    ...(seed % 2 === 1 && { key: 'hsm' }),
    ...(seed % 4 >= 2 && { vote: 'needed' }),
  }
}

function fits({ only, needsHsm }: Kind, { isValidator, key }: Layout): boolean {
  if (needsHsm && key !== 'hsm') return false
  return only === undefined || (only === 'validator') === isValidator
}
