/**
 * API16: what the API thread, which serves clients, asks the main thread, which runs the node. Arguments and results are copied between the
 * threads, so they are plain data. Each question waits for a time slice of its `source` (`time-slices.ts`).
 */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, Jws } from '@baton/shared/base/ids'
import { type LongWork, withoutYield } from '@baton/shared/base/long-work'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import type { OperatorRole, OperatorToken } from '@baton/shared/formats/statements/types'
import { type Answer, answerJson, masterHeaders, type ReportError, toBatonError } from './answer.ts'
import type { NodeService, TransactionService } from './node-service.ts'
import type { OperatorService } from './operator-service.ts'
import { answerFor, type KnownProofs } from './proof-version.ts'
import type { TimeSlices } from './time-slices.ts'

export type MainThread = ReturnType<typeof mainThreadOf>
export type StatePath = keyof typeof STATE_ANSWERS

export function mainThreadOf(
  service: NodeService,
  transactions: TransactionService,
  slices: TimeSlices,
  report: ReportError,
) {
  const inSlice = async <Result>(source: string, work: () => Result): Promise<Awaited<Result>> =>
    await slices.run(source, withoutYield(work))
  return {
    master: async () => service.master(),
    readableTip: async () => service.readableTip(),
    // These take no time slice: a node that is only busy with its clients must not be restarted, or lose them all.
    readiness: async (isOfCluster?: boolean) => service.readiness(isOfCluster),
    canStop: (takesTurn: boolean) => service.canStop(takesTurn),
    state: (source: string, path: StatePath) => inSlice(source, () => STATE_ANSWERS[path](service)),
    votesAt: (source: string, heights: readonly Height[]) =>
      inSlice(source, () => heights.map((height) => service.votesAt(height))),
    waits: (source: string, id: Hash) => inSlice(source, () => transactions.waits(id)),
    awaitBlock: (source: string, height: Height) => inSlice(source, () => service.awaitBlock(height)),
    async query(source: string, path: string, known: KnownProofs) {
      const answer = answerFor(known, await slices.run(source, service.query(path)))
      const stale = service.stale()
      return answerJson(200, stale === null ? answer : { ...answer, stale })
    },
    async submit(source: string, transaction: ArrayBuffer) {
      const submitted = await inSlice(source, () => transactions.submit(new Uint8Array(transaction), source))
      return { submitted, master: service.master() }
    },
    /** @param ends where each transaction ends in `joined` */
    async submitAll(source: string, joined: ArrayBuffer, ends: readonly number[]) {
      const outcomes = await slices.run(
        source,
        submitAll((bytes) => transactions.submit(bytes, source), report, joined, ends),
      )
      return { results: await Promise.all(outcomes), master: service.master() }
    },
    takeNotice: (source: string, statement: Jws) => inSlice(source, () => service.takeNotice(statement)),
    checkArbiter: (source: string, network: string, cluster: string) =>
      inSlice(source, () => checkArbiter(service, network, cluster)),
    admit: (source: string, token: Jws, needed: OperatorRole) =>
      inSlice(source, () => operatorsOf(service).admit(token, needed)),
    registry: (source: string) => inSlice(source, () => operatorsOf(service).status()),
    explain: (source: string) => inSlice(source, () => operatorsOf(service).explain()),
    /** @param body still as text: a deeply nested value cannot be copied */
    operate: async (operator: OperatorToken, name: OperatorAction['act'], body: string) =>
      operatorsOf(service).operate(operator, name, parsed(body)),
  }
}

const STATE_ANSWERS = {
  '/v1/masters': (service) => answerJson(200, service.masters(), masterHeaders(service.master())),
  '/v1/status': (service) => answerJson(200, service.status(), masterHeaders(service.master())),
  '/v1/overview': (service) => answerJson(200, service.overview()),
  '/v1/availability/hour': (service) => answerJson(200, service.availability('hour')),
  '/v1/availability/day': (service) => answerJson(200, service.availability('day')),
  '/v1/genesis': (service) => answerJson(200, service.genesis()),
  '/v1/notices': (service) => answerJson(200, { notices: service.notices() }),
  '/health'(service) {
    const health = service.health()
    return answerJson(health.healthy ? 200 : 503, health)
  },
  '/master': (service) => roleAnswer(service, service.isMaster()),
  '/standby': (service) => roleAnswer(service, service.isStandby()),
  async '/metrics'(service) {
    const headers = { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }
    return { status: 200, body: await service.metrics(), headers }
  },
} satisfies Record<string, (service: NodeService) => Answer | Promise<Answer>>

/** The routes that show the state of the node as it is now. */
export const STATE_PATHS = Object.keys(STATE_ANSWERS) as readonly StatePath[]

function roleAnswer(service: NodeService, holds: boolean): Answer {
  const { node, role } = service.status()
  const stale = service.stale()
  // A node that is only behind still passes transactions on.
  const cutOff = stale !== null && stale !== 'behind'
  return answerJson(holds ? 200 : 503, { node, role, cutOff }, masterHeaders(service.master()))
}

/** Submits all transactions before any result is awaited. The results keep the order of the batch; none of the promises rejects. */
function* submitAll(
  submit: (transaction: Uint8Array) => Promise<unknown>,
  report: ReportError,
  joined: ArrayBuffer,
  ends: readonly number[],
): LongWork<readonly Promise<unknown>[]> {
  const refused = (error: unknown) => toBatonError(error, 'POST /v1/transactions/batch', report).toJSON()
  const outcomes: Promise<unknown>[] = []
  let start = 0
  for (const end of ends) {
    outcomes.push(submit(new Uint8Array(joined, start, end - start)).catch(refused))
    start = end
    yield
  }
  return outcomes
}

/** @throws BatonError UNKNOWN_CLUSTER, NOT_FOUND unless this is an arbiter node of that cluster */
function checkArbiter(service: NodeService, network: string, cluster: string): void {
  const own = service.status()
  if (network !== own.network || cluster !== own.cluster) {
    throw new BatonError(
      'UNKNOWN_CLUSTER',
      `this node belongs to ${own.network}/${own.cluster}, not to ${network}/${cluster}`,
    )
  }
  operatorsOf(service)
}

function operatorsOf({ operators, status }: NodeService): OperatorService {
  if (operators !== null) return operators
  throw new BatonError('NOT_FOUND', `the control plane keeps the registry of ${status().cluster}, not its nodes`, {
    remedy: 'send the request to the control plane: --authority-url',
  })
}

function parsed(body: string): unknown {
  try {
    return JSON.parse(body)
  } catch {
    throw new BatonError('BAD_REQUEST', 'the body is not JSON')
  }
}
