/** Exceptions that only Cloudflare makes, with the marks that its page "Error handling" describes, in front of the real objects. */
import { createExecutionContext } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import { expect, test } from 'vitest'
import { createApp } from '../../worker/src/app.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { clusterUrl } from './test-node.ts'

const [C1] = CLUSTERS
const app = createApp()

/** The answers to a session, a claim, a read of a registry and one of the directory, while every call to an object does `call`. */
function answers(call: () => Promise<unknown>): Promise<unknown[]> {
  const failing = { getByName: () => new Proxy({}, { get: () => call }) }
  const bindings = { ...env, CLUSTER_AUTHORITY: failing, NETWORK_DIRECTORY: failing } as never
  const body = JSON.stringify({ statement: 'a.b.c', certificate: 'a.b.c' })
  const requests = [
    new Request(`${clusterUrl(C1)}/session`, { headers: { upgrade: 'websocket' } }),
    new Request(`${clusterUrl(C1)}/claims`, { method: 'POST', body, headers: { 'content-type': 'application/json' } }),
    new Request(clusterUrl(C1, '/health')),
    new Request(`https://baton.example.org/v1/networks/${NETWORK}/masters`),
  ]
  return Promise.all(
    requests.map(async (request) => {
      const answer = await app.fetch(request, bindings, createExecutionContext())
      return { status: answer.status, ...((await answer.json()) as object) }
    }),
  )
}

const throwing = (message: string, marks: object) => () => Promise.reject(Object.assign(new Error(message), marks))
const all = (answer: object) => Array.from({ length: 4 }, () => answer)

test.each([
  ['Durable Object reset because its code was updated.', { retryable: true }, 'was reset'],
  ['Durable Object is overloaded. Too many requests queued.', { overloaded: true }, 'is overloaded'],
  // The words of workerd. In these tests, a wrapper of each object would answer in its place.
  ['The RPC receiver does not implement the method "later".', { remote: true }, 'still runs an earlier version'],
])('[CP11] "%s" is no answer, with its cause', async (message, marks, what) => {
  const why = expect.stringMatching(new RegExp(`${what}.*: ${message}`))
  expect(await answers(throwing(message, marks))).toMatchObject(
    all({ status: 503, error: 'UNREACHABLE', message: why }),
  )
})

test('[CP11] an exception of the code in an object stays an internal error', async () => {
  expect(await answers(throwing('a bug', { remote: true }))).toMatchObject(all({ status: 500, error: 'INTERNAL' }))
})
