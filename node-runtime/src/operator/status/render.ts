/** Tables of nodes, and what is wrong with them in sentences. */

import { formatToken } from '@baton/shared/base/ids'
import type { Diagnosis } from '@baton/shared/insight/diagnosis'
import type { Health } from '../../api/node-service.ts'
import { formatTable } from '../../platform/text/table.ts'
import type { Answer, Told } from './ask-node.ts'
import type { Linked, Surveyed } from './survey.ts'

const HEADING = ['CLUSTER', 'NODE', 'SITE', 'ROLE', 'EPOCH', 'HEIGHT', 'SYNC SET', 'HEALTH']
/** Where `LAG` is among the columns of a network. */
const AFTER_HEIGHT = HEADING.indexOf('HEIGHT') + 1

type Found = Pick<Diagnosis, 'silent' | 'validator'>

/** Nodes that were asked one by one. */
export function nodeTable(told: readonly Told[], found: Found): string {
  const rows = told.map(({ url, answer }) => (answer === null ? silentRow('-', url, null) : row(answer, found)))
  return formatTable(withEngines([HEADING, ...rows], told, found))
}

/** All nodes of a network. LAG is how many blocks a node is behind the highest height. @param running although they do not answer */
export function networkTable(nodes: readonly Surveyed[], running: readonly string[], found: Found): string {
  const highest = Math.max(...nodes.flatMap(({ answer }) => (answer && heightOf(answer, found)) ?? []))
  const rows = nodes.map(({ cluster, node, site, answer, linked }) => {
    if (answer === null) {
      const unlinked = running.includes(node)
        ? [cluster, node, site ?? '-', '-', '-', '-', '-', 'beyond the cut']
        : silentRow(cluster, node, site)
      const known = linked === null ? unlinked : linkedRow(cluster, node, linked, found)
      return known.toSpliced(AFTER_HEIGHT, 0, '-')
    }
    const height = heightOf(answer, found)
    return row(answer, found).toSpliced(AFTER_HEIGHT, 0, height === null ? '-' : String(highest - height))
  })
  return formatTable(withEngines([HEADING.toSpliced(AFTER_HEIGHT, 0, 'LAG'), ...rows], nodes, found))
}

/** SG10: beside a validator, that of its chain. */
function heightOf({ status }: Answer, { validator }: Found): number | null {
  return validator === undefined ? status.height : (status.engine?.chain?.height ?? null)
}

/** Adds the height of each node's engine before the last column, if a node has one. */
function withEngines(
  table: readonly string[][],
  nodes: readonly Pick<Told, 'answer'>[],
  { validator }: Found,
): readonly string[][] {
  const engines = nodes.map(({ answer }) => answer?.status.engine)
  if (validator !== undefined || engines.every((engine) => engine === undefined)) return table
  const column = ['ENGINE HEIGHT', ...engines.map((engine) => String(engine?.chain?.height ?? '-'))]
  return table.map((cells, at) => cells.toSpliced(-1, 0, column[at]!))
}

/** One line for each problem, with all nodes that have it; those of nodes that answer first. @param saidAbove codes that need no line */
export function problemLines(
  nodes: readonly Surveyed[],
  saidAbove: readonly string[],
  running: readonly string[],
): readonly string[] {
  const having = new Map<string, string[]>()
  const inOrder = nodes.toSorted((a, b) => Number(a.answer === null) - Number(b.answer === null))
  for (const { node, answer, why, remedy, linked } of inOrder) {
    if (answer === null && linked === null && running.includes(node)) continue
    const silence =
      linked === null
        ? { code: 'silent', why }
        : {
            code: 'runs',
            why:
              remedy === undefined ? CLOSED : `${CLOSED}. If it should, add a context of its member to BATON_CONTEXT`,
          }
    const said = answer === null ? [silence] : problemsOf(answer.health)
    for (const { code, why } of said.filter(({ code }) => !saidAbove.includes(code))) {
      const line = `${code}: ${why}`
      having.set(line, [...(having.get(line) ?? []), node])
    }
  }
  return [...having].map(([line, names]) => `${names.join(', ')}  ${line}`)
}

function row(answer: Answer, found: Found): string[] {
  const { status, health } = answer
  const isSilent = status.role === 'master' && found.silent.includes(status.cluster)
  const codes = [...(isSilent ? ['cannot-vote'] : []), ...problemsOf(health).map(({ code }) => code)]
  return [
    status.cluster,
    status.node,
    status.site,
    status.role,
    formatToken(status),
    String(heightOf(answer, found) ?? '-'),
    status.syncSet.join(','),
    codes.join(',') || 'ok',
  ]
}

/** The API of a node is usually open to its own member only. */
const CLOSED = 'nodes that answer are linked with it, but its API does not answer this host'

function linkedRow(cluster: string, node: string, { token, height }: Linked, { validator }: Found): string[] {
  // Only masters keep other clusters informed of their height.
  const shown = validator === undefined && token !== null ? height : null
  const role = token === null ? '-' : 'master'
  return [cluster, node, '-', role, token === null ? '-' : formatToken(token), String(shown ?? '-'), '-', 'runs']
}

function silentRow(cluster: string, node: string, site: string | null): string[] {
  return [cluster, node, site ?? '-', 'silent', '-', '-', '-', 'no answer']
}

export function problemsOf({ reasons, warnings }: Health): Health['reasons'] {
  return [...reasons, ...warnings]
}
