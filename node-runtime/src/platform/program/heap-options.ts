/**
 * Options of Node for a node process: a young generation that grows to 32 MiB under load, so that most transactions end before they are copied.
 * V8 reads the option before any code runs: `launch.ts` starts Node anew with it, in the same
 * process, and code that starts `main.ts` must pass it.
 */
export const HEAP_OPTIONS: readonly string[] = ['--max-semi-space-size=32']

/** Empty if Node was started with them, or with values that the operator has chosen. */
export function missingHeapOptions(given: readonly string[], environment = ''): readonly string[] {
  const all = [...given, ...environment.split(/\s+/)].map((option) => nameOf(option))
  return HEAP_OPTIONS.filter((option) => !all.includes(nameOf(option)))
}

/** LM6: the options for a smaller young generation. Null if this process has no larger one, or one that the operator has chosen. */
export function smallerHeapOptions(given: readonly string[], semiSpaceMiB: number): readonly string[] | null {
  const [usual] = HEAP_OPTIONS
  const smaller = `${nameOf(usual!)}=${semiSpaceMiB}`
  if (smaller === usual || !given.includes(usual!)) return null
  return given.map((option) => (option === usual ? smaller : option))
}

/** V8 accepts `_` for `-`. */
function nameOf(option: string): string {
  return option.split('=')[0]!.replaceAll('_', '-')
}
