/** API27: the three questions of supervisors and load balancers: does the process work, does it serve clients, and can its cluster lose it? */

import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Answer, answerJson } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import type { CanStopAnswer } from './node-service.ts'

const LOOK_MS = 250
/** With `wait`, a yes must last this long. Kubernetes takes a pod out of its Services in that time. */
const STEADY_MS = 3_000

type Ports = Pick<ApiPorts, 'mainThread' | 'stopping'>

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

async function ready({ mainThread }: Ports): Promise<Answer> {
  const said = await mainThread.readiness()
  return answerJson(said.ready ? 200 : 503, said)
}

async function takeTurn({ mainThread }: Ports): Promise<Answer> {
  const said = await mainThread.canStop(true)
  return answerJson(said.canStop ? 200 : 503, said)
}

async function canStop(ports: Ports, request: IncomingMessage): Promise<Answer> {
  // Most nodes never need the schemas.
  const [{ readParameters }, { ROUTES }] = await Promise.all([import('./parameters.ts'), import('./route-table.ts')])
  const query = new URLSearchParams(/\?.*/s.exec(request.url ?? '')?.[0])
  const given = Object.fromEntries([...query.keys()].map((name) => [name, query.getAll(name)]))
  const { wait, refusal } = readParameters(ROUTES['GET /can-stop'].query, given)
  const said = wait === undefined ? await ports.mainThread.canStop(false) : await awaitYes(ports, request, wait * 1_000)
  return answerJson(said.canStop ? 200 : Number(refusal), said)
}

/** Returns the last answer when the time is over, the client has left, or the node stops. */
async function awaitYes(
  { mainThread, stopping }: Ports,
  { socket }: IncomingMessage,
  ms: number,
): Promise<CanStopAnswer> {
  const began = performance.now()
  for (let yesSince = began; ; await sleep(LOOK_MS)) {
    const said = await mainThread.canStop(false)
    const now = performance.now()
    if (!said.canStop) yesSince = now
    if (now - yesSince >= STEADY_MS || now - began >= ms || socket.destroyed || stopping.aborted) return said
  }
}
