import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { WebSocketServer } from 'ws'
import { Session, type SessionHandler } from '../../../../node-runtime/src/daemon/mastership/control-link/session.ts'
import { C1, C1A, NETWORK, NODE, OPAQUE_JWS } from '../../../support/samples/fixed-network.ts'

/** The times that a session reports before it is closed, when the authority's answer to the upgrade has this `date` header. */
async function toldTimes(header: string | null): Promise<number[]> {
  const server = new WebSocketServer({ port: 0, host: '127.0.0.1' })
  onTestFinished(() => server.close())
  await once(server, 'listening')
  if (header !== null) server.on('headers', (headers) => headers.push(header))
  server.on('connection', (socket) => socket.close())
  const times: number[] = []
  const said = { peerAddress: '127.0.0.1:1', apiAddress: '127.0.0.1:2', priority: 0, noFailover: false }
  const proof = { network: NETWORK, cluster: C1, node: C1A, ...said }
  await new Promise<void>((resolve) => {
    const handler: SessionHandler = {
      onChallenge: async () => undefined,
      onTime: (theirs) => void times.push(theirs),
      onWelcome() {},
      onFrame() {},
      onRefused() {},
      onEnd: () => resolve(),
    }
    const url = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`
    new Session(url, { certificate: OPAQUE_JWS, privateKey: NODE.privateKey, proof }, handler)
  })
  return times
}

test("the answer to a session request reports the authority's time; a missing or invalid date reports nothing", async () => {
  expect(await toldTimes('Date: Fri, 01 Jan 2027 12:00:00 GMT')).toEqual([Date.UTC(2027, 0, 1, 12)])
  expect(await toldTimes('Date: soon')).toEqual([])
  expect(await toldTimes(null)).toEqual([])
})
