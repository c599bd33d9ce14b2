import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { describe, expect, test } from 'vitest'
import { listen } from '../../../node-runtime/src/api/listen.ts'
import { checkPeerAddress } from '../../../node-runtime/src/daemon/links/transport/listen-for-peers.ts'
import type { RunningNode } from '../../../node-runtime/src/daemon/run-node.ts'
import { startWhenFree } from '../../../node-runtime/src/daemon/start-when-free.ts'

const NODE: RunningNode = {
  ended: Promise.resolve(),
  awaitTurn: () => Promise.resolve(),
  stop: () => Promise.resolve(),
  revoked: () => null,
  readAgain() {},
}
const FOREVER = Number.POSITIVE_INFINITY

/** @param warned called with each line of the log */
function patience(warned: (message: string) => void = () => undefined) {
  const log = { warn: (_: object, message: string) => warned(message) } as unknown as Log
  return { ms: FOREVER, retryMs: 1, log, stopped: new AbortController().signal }
}

/** Fails with each of the errors, then starts. */
function failing(...errors: readonly Error[]) {
  const left = [...errors]
  return () => (left.length === 0 ? Promise.resolve(NODE) : Promise.reject(left.shift()))
}

describe('[CLI10] a node that cannot start', () => {
  test('starts when the port is free, and says who has it', async () => {
    const other = createServer().listen(0, '127.0.0.1')
    await once(other, 'listening')
    const { port } = other.address() as AddressInfo
    const said: string[] = []
    const start = async () => {
      await checkPeerAddress({ host: '127.0.0.1', port })
      return NODE
    }
    const freed = (message: string) => {
      said.push(message)
      other.close()
    }
    expect(await startWhenFree(start, patience(freed))).toBe(NODE)
    expect(said[0]).toContain(`127.0.0.1:${port}: the port is in use`)
    if (process.platform === 'linux') expect(said[0]).toContain(`(process ${process.pid}: `)
  })

  test('waits for an address that the host does not have yet', async () => {
    // An address for documentation (RFC 5737), which no host has.
    const absent = listen(createServer(), { host: '192.0.2.1', port: 0 }, 'listen.api')
    const error: Error = await absent.then(
      () => expect.unreachable(),
      (reason) => reason,
    )
    expect(error).toMatchObject({ code: 'CONFIG_INVALID' })
    expect(await startWhenFree(failing(error), patience())).toBe(NODE)
    const noNameService = Object.assign(new Error('getaddrinfo EAI_AGAIN'), { code: 'EAI_AGAIN' })
    expect(await startWhenFree(failing(noNameService), patience())).toBe(NODE)
  })

  test('waits while nobody can tell whether a process with its key still runs', async () => {
    const unknown = new BatonError('IDENTITY_IN_USE', 'refused before', { details: { unconfirmed: true } })
    expect(await startWhenFree(failing(unknown), patience())).toBe(NODE)
  })

  test('ends at once if an operator must act first', async () => {
    for (const code of ['CONFIG_INVALID', 'IDENTITY_IN_USE', 'DATA_FOLDER_IN_USE', 'STORAGE_FULL'] as const) {
      await expect(startWhenFree(failing(new BatonError(code, 'x')), patience())).rejects.toMatchObject({ code })
    }
  })

  test('gives up with the last error when its time is over', async () => {
    const taken = failing(new BatonError('PORT_TAKEN', 'first'), new BatonError('PORT_TAKEN', 'last'))
    await expect(startWhenFree(taken, { ...patience(), ms: 1 })).rejects.toThrow('last')
  })

  test('ends without an error when it is stopped meanwhile', async () => {
    const stop = new AbortController()
    const options = { ...patience(() => stop.abort()), retryMs: 60_000, stopped: stop.signal }
    expect(await startWhenFree(failing(new BatonError('PORT_TAKEN', 'x')), options)).toBeNull()
  })
})
