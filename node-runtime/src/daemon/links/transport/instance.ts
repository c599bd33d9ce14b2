/** ID9 on the peer link: each side identifies its process in a header of the upgrade request or of the answer. */
import type { IncomingHttpHeaders } from 'node:http'
import { LIMITS } from '@baton/shared/base/limits'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'

export const INSTANCE_HEADER = 'x-baton-instance'
/** Path of a request that only asks whether there is a twin. It is always refused. */
export const QUESTION_PATH = '/twin'
/** Header of such a refusal: no twin of the asking node has a link here. */
export const NO_TWIN_HEADER = 'x-baton-no-twin'
/** Header of a refusal with the reason `identity-in-use`: where the earlier process runs. */
export const EARLIER_HEADER = 'x-baton-earlier'
/** Header of a request for a link, with its `Attempt`. */
export const ATTEMPT_HEADER = 'x-baton-attempt'
export const NO_INSTANCE = 'it does not identify its process'

const INSTANCE = /^([\w-]{1,64}) ([\x20-\x7e]+)$/
const QUESTION = 'baton-twin'
/** RFC 6455, section 5.5: the payload of a ping cannot be longer. */
const PING_BYTES_MAX = 125

export function formatInstance({ id, place }: ProcessInstance): string {
  return `${id} ${place}`
}

export function instanceIn(headers: IncomingHttpHeaders): ProcessInstance | null {
  const match = INSTANCE.exec(String(headers[INSTANCE_HEADER] ?? ''))
  return match === null ? null : { id: match[1]!, place: match[2]!.slice(0, LIMITS.addressCharacters) }
}

/** The payload of a ping to the earlier process. Its answer repeats the payload, which also tells that process about its twin. */
export function twinQuestion(number: number, place: string): string {
  return `${QUESTION} ${number} ${place}`.slice(0, PING_BYTES_MAX)
}

/** Where the twin runs, from the payload of a ping; null for any other ping. */
export function twinIn(ping: string): string | null {
  return /^baton-twin \d+ ([\x20-\x7e]+)$/.exec(ping)?.[1] ?? null
}

/** RL5: the requests of one process for links are numbered. Unlike the id of the process, the name of the series outlasts a stall. */
export interface Attempt {
  readonly series: string
  readonly number: number
}

export function formatAttempt({ series, number }: Attempt): string {
  return `${series} ${number}`
}

export function attemptIn(headers: IncomingHttpHeaders): Attempt | null {
  const match = /^([\w-]{1,64}) (\d{1,15})$/.exec(String(headers[ATTEMPT_HEADER] ?? ''))
  return match === null ? null : { series: match[1]!, number: Number(match[2]) }
}

/** The payload of a ping that announces an attempt to replace the link. */
export function moveAnnouncement({ number }: Attempt): string {
  return `baton-moves ${number}`
}

/** The number of that attempt; null for any other ping. */
export function moveIn(ping: string): number | null {
  const number = /^baton-moves (\d{1,15})$/.exec(ping)?.[1]
  return number === undefined ? null : Number(number)
}
