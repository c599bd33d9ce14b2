/**
 * RG11: reads each request body completely, within limits of size and time, before any other code uses it. A refused body
 * is recorded by the object that the request was meant for, within the limits on events.
 */

import type { ErrorCode } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { memberIn } from '@baton/shared/formats/members/member-list'
import type { Context } from 'hono'
import { createMiddleware } from 'hono/factory'
import { answerOf, codedError } from '../error-answer.ts'
import type { UnreadRequest } from '../objects/authority-api.ts'
import { clusterAuthority, networkDirectory } from '../place.ts'
import { sourceOf } from '../source.ts'
import type { AppContext } from './context.ts'
import { knownMembers } from './members.ts'

/** Needed because no route has been matched at this point. */
const OBJECT_PATH = /^\/v1\/networks\/(?<network>[^/]+)(?:\/clusters\/(?<cluster>[^/]+))?(?:\/|$)/
/** MB42: its body is a proof with the credentials of all voters. */
const CHANGES_PATH = /^\/v1\/networks\/[^/]+\/changes$/

interface Unread {
  readonly code: ErrorCode
  readonly why: string
  /** Overrides the status of `code`. */
  readonly status?: number
}
const oversized = (bytes: number): Unread => ({ code: 'BODY_TOO_LARGE', why: `the body has more than ${bytes} bytes` })
const SLOW: Unread = {
  code: 'BAD_REQUEST',
  why: `the body did not arrive within ${LIMITS.apiRequestMs / 1_000} s`,
  status: 408,
}
const CUT_SHORT: Unread = { code: 'BAD_REQUEST', why: 'the body ended before it was complete' }

/** Must run after `requireConfig`. */
export const limitBody = createMiddleware<AppContext>(async (context, next) => {
  const { raw } = context.req
  if (raw.body === null) return next()
  const announced = Number(raw.headers.get('content-length') ?? 0)
  const most = LIMITS.controlBodyBytes + (CHANGES_PATH.test(context.req.path) ? LIMITS.changeNoticeCharacters : 0)
  const read = announced > most ? oversized(most) : await readWhole(raw.body, most)
  if (!(read instanceof Blob)) {
    const { code, why, status } = read
    await record(context, { call: `${context.req.method} ${context.req.path}`, code, why })
    return answerOf(codedError(code, why), status)
  }
  context.req.raw = new Request(raw, { body: read })
  return next()
})

async function readWhole(body: ReadableStream<Uint8Array>, most: number): Promise<Blob | Unread> {
  const reader = body.getReader()
  const late = Promise.withResolvers<typeof SLOW>()
  const timer = setTimeout(() => late.resolve(SLOW), LIMITS.apiRequestMs)
  const refuse = (unread: Unread) => {
    // Discards the rest of the body.
    reader.cancel(unread.why).catch(() => {})
    return unread
  }
  try {
    const chunks: Uint8Array[] = []
    let size = 0
    for (;;) {
      const read = await Promise.race([reader.read(), late.promise])
      if ('why' in read) return refuse(read)
      if (read.done) return new Blob(chunks)
      size += read.value.length
      if (size > most) return refuse(oversized(most))
      chunks.push(read.value)
    }
  } catch {
    return CUT_SHORT
  } finally {
    clearTimeout(timer)
  }
}

/** Does nothing when the path names no object of the network, because the call would create one. */
async function record(context: Context<AppContext>, request: UnreadRequest): Promise<void> {
  const { genesis } = context.var.config
  const { network, cluster } = OBJECT_PATH.exec(context.req.path)?.groups ?? {}
  if (network !== genesis.network) return
  const source = sourceOf(context.req.raw)
  const known = cluster === undefined ? null : memberIn(knownMembers(context), cluster as ClusterId)
  try {
    if (cluster === undefined) await networkDirectory(context.env, genesis.network).unread(request, source)
    else if (known !== null) {
      await clusterAuthority(context.env, genesis.network, known.cluster).unread(known.cluster, request, source)
    }
  } catch (error) {
    // The request stays refused even when its object cannot be reached.
    console.warn('a refused request could not be recorded as an event', error)
  }
}
