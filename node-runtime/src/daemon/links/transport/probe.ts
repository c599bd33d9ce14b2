/** Checks whether a process listens at an address, with a bare TCP connection that is closed at once (EL1). */

import { connect } from 'node:net'
import type { KnockResult } from '@baton/shared/core/node/io'
import type { ProbeResult } from '@baton/shared/wire/peer-links'
import { lookup } from '../../../platform/program/name-lookups.ts'
import { parseAddress } from '../../../platform/sockets/address.ts'

const LOOKUP_MS = 2_000

/**
 * The kernel closes the links of a killed process a little before its listening socket. A connection made in between succeeds and is reset at once.
 * So a connection counts as open only when it has lasted this long; otherwise it is tried again.
 */
const LASTING_MS = 25

type Attempt = 'refused' | 'open' | 'reset' | 'unreachable'

/** Never rejects. Only ECONNREFUSED proves that no process listens; an unreachable host may be a cut cable. */
export async function probeAddress(address: string, timeoutMs: number): Promise<ProbeResult> {
  const target = parseAddress(address)
  if (target === null) return 'timeout'
  const deadline = performance.now() + timeoutMs
  let seen: Attempt = 'unreachable'
  while (performance.now() < deadline) {
    const attempt = await connectOnce(target, deadline - performance.now())
    if (attempt === 'refused' || attempt === 'open') return attempt
    seen = attempt
    if (attempt === 'unreachable') break
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
  return seen === 'reset' ? 'open' : 'timeout'
}

/** EL14: whether the host answers at all. The time begins after the lookup of its name. Never rejects. */
export function knockAt(address: string, timeoutMs: number): Promise<KnockResult> {
  const target = parseAddress(address)
  if (target === null) return Promise.resolve('unknown')
  const { promise, resolve } = Promise.withResolvers<KnockResult>()
  const socket = connect({ host: target.host, port: target.port, lookup })
  // A resolver that does not answer says nothing about the host.
  let timer = setTimeout(resolve, LOOKUP_MS, 'unknown')
  // After a stall of this process, an answer that has arrived meanwhile is read first.
  socket.once('connectionAttempt', () => {
    clearTimeout(timer)
    timer = setTimeout(() => setImmediate(resolve, 'silent'), timeoutMs)
  })
  socket.once('connect', () => resolve('answered'))
  socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED' ? 'answered' : 'unknown'))
  return promise.finally(() => {
    clearTimeout(timer)
    socket.destroy()
  })
}

function connectOnce(target: { readonly host: string; readonly port: number }, timeoutMs: number): Promise<Attempt> {
  return new Promise((resolve) => {
    const socket = connect({ host: target.host, port: target.port, lookup })
    let connected = false
    let timer = after(timeoutMs, 'unreachable')
    /** After a stall of this process, timers run before the events of sockets, so an answer that has arrived meanwhile is read first. */
    function after(ms: number, result: Attempt): NodeJS.Timeout {
      const own = setTimeout(() => setImmediate(() => timer === own && finish(result)), ms)
      return own
    }
    function finish(result: Attempt): void {
      clearTimeout(timer)
      socket.destroy()
      resolve(result)
    }
    socket.once('connect', () => {
      connected = true
      clearTimeout(timer)
      timer = after(Math.min(LASTING_MS, timeoutMs), 'open')
    })
    socket.on('error', (error: NodeJS.ErrnoException) => {
      finish(error.code === 'ECONNREFUSED' ? 'refused' : connected ? 'reset' : 'unreachable')
    })
    socket.once('close', () => finish('reset'))
    // Without reading, the end of the connection would not be noticed.
    socket.resume()
  })
}
