/** The sentences of a diagnosis, from the texts of any language. */
import type { Act, Step } from '../formats/remedy.ts'
import { alertRow } from './alerts.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { Finding, Problem, ProblemCode } from './problem.ts'

type NotedCode = Extract<
  ProblemCode,
  | 'results-differ'
  | 'side-lost'
  | 'logs-lost'
  | 'control-site-down'
  | 'control-plane-down'
  | 'split'
  | 'split-stops'
  | 'split-stalls'
  | 'master-cut-off'
  | 'engine-jailed'
  | 'engine-out-of-set'
  | 'engine-stalled'
  | 'node-waits'
  | 'paused'
>

export interface DiagnosisTexts {
  readonly problems: Readonly<Record<ProblemCode, (subject: string, isDown: boolean) => string>>
  /** `on` is a list of nodes. It and `what` can be empty. */
  readonly acts: Readonly<Record<Act, (on: string, what: string) => string>>
  readonly wait: (seconds: number) => string
  readonly runOn: (nodes: string) => string
  readonly operate: (cluster: string) => string
  readonly nothing: string
  readonly otherwise: string
  /** What an operator must know beside the steps. */
  readonly notes: Readonly<Record<NotedCode, string>>
  /** `own`: beside the chain of an engine. */
  readonly chain: Readonly<Record<'moves' | 'stands' | 'unknown', (own: boolean) => string>>
  /** Takes the place of `chain` (SG10). */
  readonly validator: Readonly<Record<NonNullable<Diagnosis['validator']>, string>>
  readonly side: (sites: string) => string
  readonly mayMoveElsewhere: string
}

export function problemText({ code, subject, isDown }: Finding, texts: DiagnosisTexts): string {
  return texts.problems[code](subject, isDown === true)
}

export function effectText({ chain, side, hasEngine, validator }: Diagnosis, texts: DiagnosisTexts): string {
  if (validator !== undefined) return texts.validator[validator]
  return side.length > 0 ? texts.side(side.join(', ')) : texts.chain[chain](hasEngine)
}

/** A command has a line of its own, so that it can be copied. */
export function remedyTexts(problem: Problem, texts: DiagnosisTexts): readonly string[] {
  const { steps, otherwise } = problem.plan
  const note = texts.notes[problem.code as NotedCode] as string | undefined
  const first = steps.length === 0 ? `${texts.nothing} ` : stepsText(steps, texts)
  const next = otherwise.length === 0 ? '' : `${texts.otherwise} ${stepsText(otherwise, texts)}`
  return `${first}${note ?? ''}\n${next}`.split('\n').flatMap((line) => line.trim() || [])
}

function stepsText(steps: readonly Step[], texts: DiagnosisTexts): string {
  // Neighbours that run one command on several nodes share a sentence.
  let hosts: string[] = []
  const said = steps.map((step, at) => {
    if (step.kind === 'wait') return `${texts.wait(Math.ceil(step.withinMs / 1_000))} `
    if (step.kind === 'act') return `${texts.acts[step.act](step.on.join(', '), step.what ?? '')} `
    if (step.on === null) return `${texts.operate(step.cluster ?? '')}\n${step.command}\n`
    hosts.push(step.on)
    const next = steps[at + 1]
    if (next?.kind === 'run' && next.command === step.command) return ''
    const sentence = `${texts.runOn(hosts.join(', '))}\n${step.command}\n`
    hosts = []
    return sentence
  })
  return said.join('')
}

/** What the row of an alert adds to the steps, in English. */
export function alertAdvice({ alert = '', cluster, plan }: Problem): string | undefined {
  const row = alertRow(alert)
  if (row === undefined || (row.fix[0] === 'wait' && plan.steps[0]?.kind === 'wait')) return undefined
  return row.remedy
    .replace(/\[(.*?)\]\((.*?)\)/g, (_, words, page) => `${words} (docs/${page.replace(/^#/, 'alerts.md#')})`)
    .replaceAll('`', '')
    .replace(/\bc1\b/g, () => cluster ?? 'CLUSTER')
}
