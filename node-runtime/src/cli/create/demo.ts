/** `baton demo`: what `npm start` runs. */
import { CASES } from '../../trial/demo/cases/index.ts'
import type { DemoOptions } from '../../trial/demo/options.ts'

export async function demo(options: DemoOptions): Promise<void> {
  // Its help needs only the cases.
  const { runDemo } = await import('../../trial/demo/run-demo.ts')
  await runDemo(options)
}

/** The end of `baton demo --help`. */
export const CASES_HELP = `\nCases:\n${CASES.map(caseLine).join('\n')}\n`

function caseLine({ name, summary, kind }: (typeof CASES)[number]): string {
  return `  ${name.padEnd(26)}${summary}${kind === 'default' ? ' (default)' : ''}`
}
