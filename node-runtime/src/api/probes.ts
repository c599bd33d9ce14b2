/** API27: the three questions of supervisors and load balancers: does the process work, does it serve clients, and can its cluster lose it? */

import type { IncomingMessage } from 'node:http'
import { type Answer, answerJson } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'

type Ports = Pick<ApiPorts, 'mainThread'>

type Probe = (ports: Ports, request: IncomingMessage) => Promise<Answer>

/** By method and path. */
export const PROBES: ReadonlyMap<string, Probe> = new Map([
  ['GET /live', live],
  ['GET /ready', ready],
  ['GET /can-stop', canStop],
  ['POST /v1/stop-turn', takeTurn],
])

async function live({ mainThread }: Ports): Promise<Answer> {
  const { node } = await mainThread.readiness()
  return answerJson(200, { node, live: true })
}

async function ready({ mainThread }: Ports, request: IncomingMessage): Promise<Answer> {
  const said = await mainThread.readiness(queryOf(request).get('scope') === 'cluster')
  return answerJson(said.ready ? 200 : 503, said)
}

function queryOf({ url = '' }: IncomingMessage): URLSearchParams {
  return new URLSearchParams(/\?.*/s.exec(url)?.[0])
}

async function takeTurn({ mainThread }: Ports): Promise<Answer> {
  const said = await mainThread.canStop(true)
  return answerJson(said.canStop ? 200 : 503, said)
}

async function canStop({ mainThread }: Ports, request: IncomingMessage): Promise<Answer> {
  // Most nodes never need the schemas.
  const [{ readParameters }, { ROUTES }] = await Promise.all([import('./parameters.ts'), import('./route-table.ts')])
  const query = queryOf(request)
  const given = Object.fromEntries([...query.keys()].map((name) => [name, query.getAll(name)]))
  const { refusal } = readParameters(ROUTES['GET /can-stop'].query, given)
  const said = await mainThread.canStop(false)
  return answerJson(said.canStop ? 200 : Number(refusal), said)
}
