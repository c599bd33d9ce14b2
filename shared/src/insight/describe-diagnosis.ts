/** A diagnosis in lines of English: what is wrong, what that means for the chain, and what to do. */
import type { DiagnosisSummary } from '../formats/diagnosis-summary.ts'
import type { Diagnosis } from './diagnosis.ts'
import { effectText, problemText, remedyText } from './diagnosis-sentences.ts'
import { DIAGNOSIS_TEXTS } from './diagnosis-texts.ts'
import type { Problem } from './problem.ts'
import { plain } from './voting-lines.ts'

/** With the words of the node or operator, for a terminal. */
export function problemLine(problem: Problem): string {
  const { detail } = problem
  return plain(`${problemText(problem, DIAGNOSIS_TEXTS)}${detail === null ? '' : ` (${detail})`}`)
}

export function remedyLines(problem: Problem): readonly string[] {
  return [
    `To do: ${remedyText(problem, DIAGNOSIS_TEXTS)}`,
    ...(problem.commands ?? []).map((command) => `  ${command}`),
  ]
}

/** @param effect takes the place of the sentence about the chain, for a caller that knows more figures */
export function diagnosisLines(
  diagnosis: Diagnosis,
  effect: readonly string[] = [effectText(diagnosis, DIAGNOSIS_TEXTS)],
): readonly string[] {
  const [cause] = diagnosis.problems
  return [
    ...(cause === undefined || cause.code === 'chain-stands' ? [] : [problemLine(cause)]),
    ...effect,
    ...(diagnosis.mayMoveElsewhere ? [DIAGNOSIS_TEXTS.mayMoveElsewhere] : []),
    ...(cause === undefined ? [] : remedyLines(cause)),
  ]
}

export function summaryOf(diagnosis: Diagnosis): DiagnosisSummary {
  const { chain, problems } = diagnosis
  const { code = null, subject = null } = problems[0] ?? {}
  return { chain, cause: code, subject, text: diagnosisLines(diagnosis).join('\n') }
}
