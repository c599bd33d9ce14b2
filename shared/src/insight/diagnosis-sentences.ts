/** The sentences of a diagnosis, from the texts of any language. */
import { alertRow } from './alerts.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { Problem, ProblemCode, RemedyCode } from './problem.ts'

export interface DiagnosisTexts {
  readonly problems: Readonly<Record<ProblemCode, (subject: string) => string>>
  /** CLUSTER stands for the name of the cluster. */
  readonly remedies: Readonly<Record<RemedyCode, string>>
  /** `own`: beside the chain of an engine. */
  readonly chain: Readonly<Record<'moves' | 'stands' | 'unknown', (own: boolean) => string>>
  /** Takes the place of `chain` (SG10). */
  readonly validator: Readonly<Record<NonNullable<Diagnosis['validator']>, string>>
  readonly side: (sites: string) => string
  readonly mayMoveElsewhere: string
}

export function problemText({ code, subject }: Problem, texts: DiagnosisTexts): string {
  return texts.problems[code](subject)
}

export function effectText({ chain, side, hasEngine, validator }: Diagnosis, texts: DiagnosisTexts): string {
  if (validator !== undefined) return texts.validator[validator]
  return side.length > 0 ? texts.side(side.join(', ')) : texts.chain[chain](hasEngine)
}

/** The remedy of an alert is that of its row, which is in English. */
export function remedyText({ remedy, alert = '', cluster }: Problem, texts: DiagnosisTexts): string {
  const ofRow = alertRow(alert)
    ?.remedy.replace(/\[(.*?)\]\((.*?)\)/g, (_, words, page) => `${words} (docs/${page.replace(/^#/, 'alerts.md#')})`)
    .replaceAll('`', '')
    .replace(/\bc1\b/g, 'CLUSTER')
  return (ofRow ?? texts.remedies[remedy]).replaceAll('CLUSTER', cluster ?? 'CLUSTER')
}
