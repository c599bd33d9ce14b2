/** A diagnosis in lines of English: what is wrong, what that means for the chain, and what to do. */

import type { DiagnosisSummary, ProblemSummary } from '../formats/diagnosis-summary.ts'
import { type Diagnosis, isWell } from './diagnosis.ts'
import { alertAdvice, effectText, problemText, remedyTexts } from './diagnosis-sentences.ts'
import { DIAGNOSIS_TEXTS } from './diagnosis-texts.ts'
import type { Problem } from './find-problems.ts'
import type { NodeFacts, Overview } from './overview.ts'
import { toDo } from './to-do.ts'
import { plain } from './voting-lines.ts'

/** Bounds the problems in an alert, and the evidence of each. */
const LISTED_MAX = 16

const SEEN = {
  refused: 'its host refuses connections to its API',
  hangs: 'its API accepts connections and does not answer',
  starts: 'its process runs, and has not opened its API yet',
  unreachable: 'its host does not answer this host',
} as const

/** With the words of the node or operator, for a terminal. */
export function problemLine(problem: Problem): string {
  const { detail } = problem
  return plain(`${problemText(problem, DIAGNOSIS_TEXTS)}${detail === null ? '' : ` (${detail})`}`)
}

export function remedyLines(problems: readonly Problem[], heading = 'To do:'): readonly string[] {
  const [problem, ...further] = toDo(problems)
  if (problem === undefined) return []
  const lines = remedyTexts(problem, DIAGNOSIS_TEXTS, further, alertAdvice)
  return lines.map((line, at) => `${at === 0 ? heading : ' '} ${plain(line)}`)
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
    ...remedyLines(diagnosis.problems),
  ]
}

export function summaryOf(diagnosis: Diagnosis): DiagnosisSummary {
  const { chain, problems } = diagnosis
  const { code = null, subject = null } = problems[0] ?? {}
  const listed = problems
    .filter(({ repeats }) => !repeats)
    .slice(0, LISTED_MAX)
    .map((one) => summarize(one, diagnosis.overview))
  return {
    chain,
    cause: code,
    subject,
    text: diagnosisLines(diagnosis).join('\n'),
    well: isWell(diagnosis),
    problems: listed,
    toDo: toDo(problems).flatMap(({ plan }) => plan.steps),
  }
}

function summarize(problem: Problem, overview: Overview): ProblemSummary {
  const { code, severity, alert, subject, cluster, nodes, plan } = problem
  return {
    code,
    severity,
    ...(alert && { alert }),
    subject,
    cluster,
    nodes,
    evidence: evidenceOf(problem, overview).slice(0, LISTED_MAX),
    remedy: plan,
  }
}

function evidenceOf(found: Problem, { chain, clusters }: Overview): readonly string[] {
  const nodes = clusters.flatMap((facts) => facts.nodes).filter(({ node }) => found.nodes.includes(node))
  const ofNode = ({ node, role, up, silence, height, health }: NodeFacts) => {
    if (!up) return `${node} is not heard${silence === undefined ? '' : `, and ${SEEN[silence]}`}`
    const alerts = health.length === 0 ? '' : `, and reports ${health.map(({ code }) => code).join(', ')}`
    return `${node} is ${role}${height === null ? '' : ` at height ${height}`}${alerts}`
  }
  const ofChain = found.broken && chain?.stands === true ? [`no block follows height ${chain.height}`] : []
  return [...(found.detail === null ? [] : [found.detail]), ...ofChain, ...nodes.map(ofNode)]
}
