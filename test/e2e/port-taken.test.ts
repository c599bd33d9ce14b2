import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { addressesOfPorts } from '../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../node-runtime/src/operator/network/init.ts'
import { batonScript } from '../../node-runtime/src/platform/program/entry.ts'
import { freePorts } from '../../node-runtime/src/trial/local-network/free-ports.ts'

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-port-'))
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('[CLI10] `baton run` as a service waits for a taken port, and runs when it is free', async () => {
  const ports = await freePorts(2)
  const { nodes } = await createNetwork({
    network: 'e2e',
    out: join(folder, 'net'),
    clusters: [{ cluster: 'c1', nodes: [{ node: 'c1-n1', site: 'x', priority: 1 }] }],
    addressOf: addressesOfPorts(ports),
    authorityUrl: 'http://127.0.0.1:9',
  })
  const other = createServer().listen(ports[0], '127.0.0.1')
  await once(other, 'listening')
  const node = spawn(process.execPath, [batonScript(), 'run', '--config', nodes[0]!.configFile], {
    env: { ...process.env, BATON_WAIT: '1' },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  try {
    const ended = once(node, 'exit')
    const events: string[] = []
    for await (const line of createInterface({ input: node.stdout })) {
      const { event } = JSON.parse(line) as { readonly event?: string }
      if (event === 'start-waits' || event === 'started') events.push(event)
      if (event === 'start-waits') other.close()
      if (event === 'started') node.kill('SIGTERM')
    }
    expect(events).toEqual(['start-waits', 'started'])
    expect(await ended).toEqual([0, null])
  } finally {
    node.kill('SIGKILL')
    other.close()
  }
})
