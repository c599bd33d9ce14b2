/** The API of a node, with desk and office on this thread. They call each other by messages, as in a node. */
import { MessageChannel } from 'node:worker_threads'
import { connectThreads } from '../../../node-runtime/src/adapters/thread-calls.ts'
import { ClientTurns } from '../../../node-runtime/src/api/client-turns.ts'
import type { ChainService, NodeService, TransactionService } from '../../../node-runtime/src/api/node-service.ts'
import { type Office, officeOf } from '../../../node-runtime/src/api/office.ts'
import { type ApiOptions, type ApiServer, serveApi } from '../../../node-runtime/src/api/server.ts'

export function startApi(
  service: NodeService & TransactionService & ChainService,
  options: ApiOptions,
): Promise<ApiServer> {
  const { port1, port2 } = new MessageChannel()
  connectThreads(port1, officeOf(service, service, new ClientTurns(), options.report))
  const office = connectThreads<Office>(port2, {})
  port1.unref()
  port2.unref()
  return serveApi(office, async () => service, options)
}
