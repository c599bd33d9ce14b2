import { once } from 'node:events'
import { get } from 'node:http'
import { createServer } from 'node:https'
import { type AddressInfo, connect } from 'node:net'
import { setImmediate as endOfIteration } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { tlsOver } from '../../../node-runtime/src/platform/sockets/tls-over.ts'
import { makeAuthority } from '../../support/connections/x509.ts'

test('[WAY1] a request is sent on a new TLS connection whose session tickets are still unread', async () => {
  const authority = await makeAuthority('the test')
  const { certificate: cert, key } = await authority.issue('control.test')
  const server = createServer({ cert, key }, (_, response) => void response.end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  await once(socket, 'connect')

  const secured = tlsOver({ socket, ca: authority.ca, servername: 'control.test' })
  await once(server, 'secureConnection')
  await endOfIteration()
  const [response] = await once(get({ createConnection: () => secured }), 'response')
  expect(response.resume().statusCode).toBe(200)
})
