/** What a policy command without an operator token reports, by who answers at --authority-url. */

import { getRequestListener } from '@hono/node-server'
import { expect, onTestFinished, test } from 'vitest'
import { withSource } from '../../../node-runtime/src/cli/owner/policy/source.ts'
import { serve } from '../../support/connections/serve.ts'
import { GENESIS } from '../../support/samples/fixed-network.ts'
import { testBindings } from '../../worker/network.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

/** Only the list of a cluster's nodes needs the token. */
function clusterAt(address: string) {
  const genesis = { ...GENESIS, network: 'another' as never }
  return withSource(genesis, { authorityUrl: `http://${address}` }, (source) => source.cluster('c1' as never))
}

test('[CLI1] a node at --authority-url gives its own refusal, although the command has no operator token', async () => {
  const listen = { host: '127.0.0.1', port: 0 }
  const api = await startApi(createMemoryService(), { listen, report: () => {}, refused: () => {} })
  onTestFinished(() => api.stop(0))
  await expect(clusterAt(`${listen.host}:${api.address.port}`)).rejects.toThrow('the node belongs to the network')
})

test('[CLI1] with a control plane at --authority-url, the missing operator token is the error', async () => {
  // The types of the Worker belong to another project, so the compiler must not follow this import.
  const { createApp } = await import(import.meta.resolve('../../../worker/src/app.ts'))
  const [app, bindings] = [createApp(), await testBindings()]
  const address = await serve(
    getRequestListener((request) => app.fetch(request, bindings), { overrideGlobalObjects: false }),
  )
  await expect(clusterAt(address)).rejects.toMatchObject({ code: 'UNAUTHENTICATED', why: 'the command has no token' })
})
