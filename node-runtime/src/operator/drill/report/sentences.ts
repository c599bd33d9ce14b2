/** What a report says in words, for the page and for a terminal. */
import type { Plan, Step } from '../format.ts'
import { span } from '../span.ts'
import type { Texts } from './en.ts'
import type { Report } from './signed-file.ts'

export function scenarioLine({ crash, site, parts }: Plan, texts: Texts): string {
  return texts.scenario(crash !== null, site, parts.map(({ cluster }) => cluster).join(texts.comma))
}

/** Without its detail, which is not translated. */
export function stepLine({ kind, cluster, nodes = [], ms = 0 }: Omit<Step, 'at'>, texts: Texts): string {
  return texts.steps[kind]({
    cluster: cluster ?? '',
    nodes: nodes.join(texts.comma),
    span: span(ms, texts.console.units),
  })
}

/** Why the verdict is what it is, and how the drill has left the network. */
export function verdictLines(
  { findings, steps }: Report,
  texts: Texts,
): readonly { text: string; detail?: string | undefined }[] {
  const { verdict, gaveUp, deviations } = findings
  const end = steps.findLast(({ kind }) => kind === 'whole' || kind === 'not-whole')
  const ofStep = (step: Step | null | undefined) => (step ? [{ text: stepLine(step, texts), detail: step.detail }] : [])
  return [
    ...(verdict === 'passed' ? [{ text: texts.allMet }] : ofStep(gaveUp)),
    ...deviations
      .filter(({ code }) => code !== 'not-whole' || end === undefined)
      .map(({ code, names }) => ({ text: texts.deviations[code](names.join(texts.comma)) })),
    ...ofStep(end),
  ]
}

export function untestedLines({ findings }: Report, texts: Texts): readonly string[] {
  return findings.untested.map(({ code, names }) => texts.untested[code](names.join(texts.comma)))
}

export function signerLine({ findings: { signerAdmittedBy: members } }: Report, texts: Texts): string {
  return members.length === 0 ? texts.signature.stranger : texts.signature.admitted(members.join(texts.comma))
}
