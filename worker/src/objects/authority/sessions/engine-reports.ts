/** The last report of each connected node about its foreign engine. Kept in memory: it comes again with every report. */
import type { NodeId } from '@baton/shared/ids'
import type { EngineReport } from '@baton/shared/protocol/engine-report'
import type { ClusterExplanation } from '../../authority-api.ts'

export class EngineReports {
  readonly #sessions: () => readonly { readonly id: string }[]
  readonly #reports = new Map<NodeId, { readonly session: string; readonly report: EngineReport }>()

  constructor(sessions: () => readonly { readonly id: string }[]) {
    this.#sessions = sessions
  }

  take(node: NodeId, session: string, report: EngineReport | undefined): void {
    if (report === undefined) this.#reports.delete(node)
    else this.#reports.set(node, { session, report })
  }

  addTo(explanation: ClusterExplanation): ClusterExplanation {
    const open = new Set(this.#sessions().map(({ id }) => id))
    for (const [node, { session }] of this.#reports) if (!open.has(session)) this.#reports.delete(node)
    if (this.#reports.size === 0) return explanation
    const engines = [...this.#reports].map(([node, { report }]) => ({ node, ...report }))
    engines.sort((a, b) => (a.node < b.node ? -1 : 1))
    return { ...explanation, engines, lines: [...explanation.lines, ...engines.flatMap(linesOf)] }
  }
}

function linesOf({ node, problem, chain }: EngineReport & { readonly node: NodeId }): readonly string[] {
  // The text may be the output of a command, and goes to a terminal.
  const state = problem === null ? 'is ready' : `cannot take part: ${problem.replace(/\p{Cc}/gu, ' ')}`
  const head = `The engine of ${node} ${state}.`
  if (chain === null) return [head]
  const { height, result, signed, blocks, missed, evidence, accusedAt } = chain
  const own =
    accusedAt === null ? 'none is against this validator' : `block ${accusedAt} has one AGAINST THIS VALIDATOR`
  return [
    `${head} Height ${height}, result ${result || 'empty'}, last signed height ${signed}, no vote in ${missed} of the last ${blocks} blocks.`,
    ...(evidence === 0 ? [] : [`Proofs of double signing that ${node} has seen: ${evidence}; ${own}.`]),
  ]
}
