/** The sentences of a diagnosis, from the texts of any language. */
import type { Step } from '../formats/remedy.ts'
import { alertRow } from './alerts.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { DiagnosisTexts } from './diagnosis-texts.ts'
import type { Problem } from './find-problems.ts'
import type { Overview } from './overview.ts'
import type { NotedCode } from './problems.ts'

/** How long a switch is news. */
const RECENT_MS = 600_000
const ALERTS_PAGE = 'docs/reference/alerts.md'

export function problemText({ code, subject, isDown }: Problem, texts: DiagnosisTexts): string {
  return texts.problems[code](subject, isDown === true)
}

export function effectText({ chain, side, hasEngine, validator }: Diagnosis, texts: DiagnosisTexts): string {
  if (validator !== undefined) return texts.validator[validator]
  return side.length > 0 ? texts.side(side.join(', ')) : texts.chain[chain](hasEngine)
}

/** Who has lately taken over from whom, the newest first. */
export function takeoverTexts(
  { clusters }: Pick<Overview, 'clusters'>,
  texts: DiagnosisTexts,
  span: (ms: number) => string,
): readonly string[] {
  return clusters
    .flatMap(({ nodes }) =>
      nodes.flatMap(({ node, role, up, takeover }) =>
        role === 'master' && up && takeover ? { node, ...takeover } : [],
      ),
    )
    .filter(({ msAgo, cause }) => msAgo < RECENT_MS && Object.hasOwn(texts.causes, cause))
    .sort((a, b) => a.msAgo - b.msAgo)
    .map(
      ({ node, from, msAgo, withinMs, cause }) =>
        texts.takeover(node, from, span(msAgo), withinMs ? span(withinMs) : '') + texts.causes[cause],
    )
}

/** A command has a line of its own, so that it can be copied. @param further root causes, as `toDo` gives them */
export function remedyTexts(
  problem: Problem,
  texts: DiagnosisTexts,
  further: readonly Problem[] = [],
  adviceOf: (problem: Problem) => string | undefined = () => undefined,
): readonly string[] {
  const said = (one: Problem, none: string) => {
    const { steps } = one.plan
    const text = `${steps.length === 0 ? `${none} ` : stepsText(steps, texts)}${texts.notes[one.code as NotedCode] ?? ''}`
    const advice = adviceOf(one) ?? ''
    // Such a step only names the page that has the advice.
    if (steps.some((step) => step.kind === 'act' && step.what === ALERTS_PAGE)) return `${advice} ${text}`.trim()
    if (one !== problem) return text
    // The advice can name a condition of a command, so it must be read before the command is typed.
    return steps.some(({ kind }) => kind === 'run') ? `${advice}\n${text}` : `${text}\n${advice}`
  }
  const { otherwise } = problem.plan
  return [
    said(problem, texts.nothing),
    ...further.map(
      (one) =>
        `${texts.also} ${problemText(one, texts)}${one.alert ? ` (${one.alert})` : ''} ${said(one, texts.later)}`,
    ),
    // It can be a last resort, so it follows the steps for all causes.
    otherwise.length === 0
      ? ''
      : `${further.length === 0 ? texts.otherwise : texts.otherwiseForFirst} ${stepsText(otherwise, texts)}`,
  ].flatMap((text) => text.split('\n').flatMap((line) => line.trim() || []))
}

function stepsText(steps: readonly Step[], texts: DiagnosisTexts): string {
  // Neighbours that run one command on several nodes share a sentence.
  let hosts: string[] = []
  const said = steps.map((step, at) => {
    if (step.kind === 'wait') return `${step.isHeldUp ? texts.later : texts.wait(Math.ceil(step.withinMs / 1_000))} `
    if (step.kind === 'act') return `${texts.acts[step.act](step.on.join(', '), step.what ?? '')} `
    if (step.on === null)
      return `${step.undoes ? `${texts.undoes[step.undoes]} ` : ''}${texts.operate(step.cluster ?? '')}\n${step.command}\n`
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
    .replace(/\[(.*?)\]\((.*?)\)/g, (_, words, page) => `${words} (docs/${page.replace(/^#/, 'reference/alerts.md#')})`)
    .replaceAll('`', '')
    .replace(/\bc1\b/g, () => cluster ?? 'CLUSTER')
}
