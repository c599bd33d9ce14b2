/** The API of a node, with the work of both threads on this one. They call each other by messages, as in a node. */
import { MessageChannel } from 'node:worker_threads'
import { type MainThread, mainThreadOf } from '../../../node-runtime/src/api/main-thread.ts'
import type { ChainService, NodeService, TransactionService } from '../../../node-runtime/src/api/node-service.ts'
import { type ApiOptions, type ApiServer, serveApi } from '../../../node-runtime/src/api/server.ts'
import { TimeSlices } from '../../../node-runtime/src/api/time-slices.ts'
import { connectThreads } from '../../../node-runtime/src/platform/thread-calls.ts'

export function startApi(
  service: NodeService & TransactionService & ChainService,
  options: ApiOptions,
): Promise<ApiServer> {
  const { port1, port2 } = new MessageChannel()
  connectThreads(port1, mainThreadOf(service, service, new TimeSlices(), options.report))
  const mainThread = connectThreads<MainThread>(port2, {})
  port1.unref()
  port2.unref()
  return serveApi(mainThread, async () => service, options)
}
