import { setGlobalProxyFromEnv } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import { getText } from '../../../node-runtime/src/platform/http/get-text.ts'
import { serve } from '../../support/connections/serve.ts'

test('[CP7] a request to a process on this machine passes by the proxy of the environment', async () => {
  const proxy = await serve((_, response) => response.writeHead(403).end())
  const address = await serve((_, response) => response.end('direct'))
  onTestFinished(setGlobalProxyFromEnv({ http_proxy: `http://${proxy}` }))
  expect(await getText(address, '/', 10_000)).toEqual({ status: 200, body: 'direct' })
})
