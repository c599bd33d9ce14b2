/** What `baton status` prints: a few named nodes, or a whole network. */
import { apiCredentials } from '../../api-credentials.ts'
import { askNode, type Told } from './ask-node.ts'
import { chainLine, chainOf } from './chain-line.ts'
import { type OwnNode, whySilent } from './own-node.ts'
import { masterlessLines, networkTable, nodeTable, problemLines } from './render.ts'
import { mastersElsewhere, type Start } from './start.ts'
import type { Survey, Surveyed, Surveyor } from './survey.ts'

const CUT_OFF =
  'No node of another host answers this one. Perhaps only this host is cut off: run baton status on another one too.'

export interface View {
  readonly lines: readonly string[]
  /** Nodes whose silence is an error. */
  readonly silent: readonly Told[]
}

/** The named nodes only. */
export async function viewNodes(urls: readonly string[], json: boolean): Promise<View> {
  const credentials = apiCredentials()
  const told = await Promise.all(urls.map((url) => askNode(url, credentials)))
  const silent = told.filter(({ answer }) => answer === null)
  if (json) return { lines: told.map((one) => JSON.stringify(toJson(one))), silent }
  // Why a node is barred, and what ends the bar (RG9).
  const bars = told.flatMap(({ answer }) => {
    const why = answer?.health.reasons.find(({ code }) => code === 'quarantined')?.why
    return why === undefined ? [] : [`${answer?.status.node}: ${why}`]
  })
  const chain = chainOf(told.flatMap(({ answer }) => answer?.status ?? []))
  return { lines: [nodeTable(told), ...bars, ...(chain === null ? [] : [chainLine(chain, Date.now())])], silent }
}

export async function viewNetwork(surveyor: Surveyor, start: Start, json: boolean): Promise<View> {
  const survey = withReasons(await surveyFrom(surveyor, start), start.own)
  const { asked, nodes } = survey
  const statuses = nodes.flatMap(({ answer }) => answer?.status ?? [])
  const isError = start.named || statuses.length === 0
  const silent = isError ? asked.filter(({ answer }) => answer === null) : []
  if (json) return { lines: networkJson(survey), silent }
  if (statuses.length === 0) return { lines: [nodeTable(asked)], silent }
  const table = networkTable(nodes, Math.max(...statuses.map(({ height }) => height)))
  const cutOff = start.own.length > 0 && othersOf(nodes, start.own).length > 0 && isAlone(nodes, start.own)
  const problems = [...(cutOff ? [CUT_OFF] : masterlessLines(nodes)), ...problemLines(nodes)]
  const chain = chainOf(statuses)
  // A node that is cut off may not know yet that blocks go on without it.
  const first = chainLine(cutOff && chain?.stands === null ? null : chain, Date.now())
  return { lines: [first, '', table, ...(problems.length === 0 ? [] : ['', ...problems])], silent }
}

async function surveyFrom(surveyor: Surveyor, { urls, own }: Start): Promise<Survey> {
  const survey = await surveyor.survey(urls)
  if (own.length === 0 || !isAlone(survey.nodes, own)) return survey
  const masters = await mastersElsewhere(own)
  if (masters.length === 0) return survey
  const { nodes } = await surveyor.survey(masters)
  return { asked: survey.asked, nodes }
}

/** No node of another host answers. Either all are down, or this host is cut off, or its node is refused by the others and does not know them. */
function isAlone(nodes: readonly Surveyed[], own: readonly OwnNode[]): boolean {
  const others = othersOf(nodes, own)
  return (others.length === 0 ? nodes : others).every(({ answer, linked }) => answer === null && linked === null)
}

function othersOf(nodes: readonly Surveyed[], own: readonly OwnNode[]): readonly Surveyed[] {
  return nodes.filter(({ node, cluster }) => !own.some((one) => one.node === node && one.cluster === cluster))
}

/** Adds what this host shows about its own silent nodes. */
function withReasons({ asked, nodes }: Survey, own: readonly OwnNode[]): Survey {
  const explain = (why: string, node: OwnNode | undefined) =>
    node === undefined ? why : [why, ...whySilent(node, Date.now())].join('; ')
  return {
    asked: asked.map((told) => {
      const node = own.find(({ url }) => url === told.url)
      return told.answer === null ? { ...told, why: explain(told.why, node) } : told
    }),
    nodes: nodes.map((one) => {
      const node = own.find(({ node, cluster }) => node === one.node && cluster === one.cluster)
      return one.answer === null ? { ...one, why: explain(one.why, node) } : one
    }),
  }
}

/** One object for each node that was asked. The first one also has the whole network. */
function networkJson({ asked, nodes }: Survey): readonly string[] {
  const network = {
    chain: chainOf(nodes.flatMap(({ answer }) => answer?.status ?? [])),
    nodes: nodes.map(({ cluster, node, url, answer, why, linked }) => ({
      cluster,
      node,
      url,
      ...(answer === null ? { error: why, linked } : answer),
    })),
  }
  return asked.map((told, index) => JSON.stringify({ ...toJson(told), ...(index === 0 ? { network } : {}) }))
}

function toJson({ url, answer, why }: Told): object {
  return answer === null ? { url, error: why } : { url, ...answer }
}
