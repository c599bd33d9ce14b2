/** The API of a node whose chain a test can lengthen, for the tests of subscriptions. */

import type { Hash, Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { expect, onTestFinished } from 'vitest'
import type { ApiOptions } from '../../../node-runtime/src/api/server.ts'
import { createMemoryService } from './memory-service.ts'
import { startApi } from './start-api.ts'

export interface StreamedChain {
  tip: number
  /** The node has no earlier block. */
  first: number
  /** Of the one transaction of each block. */
  bytes: number
  /** Chains with different names have different hashes. */
  name: string
}

export type StreamingNode = Awaited<ReturnType<typeof streamingNode>>

/** It stops at the end of the test. */
export async function streamingNode(given: Partial<StreamedChain>, options: Partial<ApiOptions> = {}) {
  const chain: StreamedChain = { tip: 0, first: 1, bytes: 4, name: 'a', ...given }
  const service = createMemoryService()
  await service.submit(new Uint8Array(4))
  const model = finish(service.block(1 as Height))!
  const { status } = service
  /** The heights that were read from the database. */
  const read: number[] = []
  const hashOf = (height: number) => `${chain.name}${height}` as Hash
  service.readableTip = () => chain.tip as Height
  service.status = () => ({ ...status(), height: chain.tip as Height })
  service.block = function* (height) {
    yield
    if (height < chain.first || height > chain.tip) return null
    read.push(height)
    const header = { ...model.block.header, height, previous: hashOf(height - 1) }
    return {
      ...model,
      block: { ...model.block, hash: hashOf(height), header, transactions: [new Uint8Array(chain.bytes)] },
    }
  }
  const api = await startApi(service, {
    listen: { host: '127.0.0.1', port: 0 },
    report: (error) => expect.fail(String(error)),
    refused: () => {},
    ...options,
    streamBounds: { aliveMs: 100, ...options.streamBounds },
  })
  onTestFinished(() => api.stop(0))
  return { chain, read, service, api, port: api.address.port, url: `127.0.0.1:${api.address.port}` }
}
