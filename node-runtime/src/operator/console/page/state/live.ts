/** The overview of the network, kept fresh while the tab is visible. */

import { diagnose } from '@baton/shared/insight/diagnosis'
import type { Overview } from '@baton/shared/insight/overview'
import { batch, computed, effect, signal, untracked } from '@preact/signals'
import type { Stale } from '../../../../api/stale.ts'
import type { LocalOverview, Operator } from '../../protocol.ts'
import { POLL_MS, pollAfterMs } from './pace.ts'
import { type Answer, ask, key, place, type Refusal, tokens } from './session.ts'

type Seen = Overview & Partial<LocalOverview>

/** The last one that was answered. */
export const overview = signal<Seen | null>(null)
/** Why it is out of date. */
export const failure = signal<Refusal | null>(null)
/** API25: why the node behind it cannot know the present state. */
export const whyStale = signal<Stale | null>(null)
export const paused = signal(false)
export const operators = computed<readonly Operator[]>(() => overview.value?.operators ?? tokens.value)
export const diagnosis = computed(() => overview.value && diagnose(overview.value))

const credentials = computed(() => (place === 'control-plane' ? tokens.value[0]?.text : key.value))
const news = computed(() =>
  JSON.stringify([
    overview.value?.clusters.map(({ version }) => version),
    diagnosis.value?.problems.map(({ code, subject }) => code + subject),
  ]),
)

let timer: ReturnType<typeof setTimeout> | undefined
let activeAt = 0
let failures = 0
let requests = 0
/** Whether the timer waits longer than a user would. */
let isSlow = false

export function startPolling(): void {
  effect(() => {
    if (credentials.value === undefined) overview.value = null
    if (paused.value && overview.peek() !== null) stop()
    else untracked(() => void refresh())
  })
  news.subscribe(() => {
    activeAt = Date.now()
  })
  document.addEventListener('visibilitychange', () => (document.hidden ? stop() : wake()))
  for (const event of ['pointerdown', 'keydown']) addEventListener(event, wake)
}

/** Asks now, and goes on from there. */
export async function refresh(): Promise<Answer<Seen> | null> {
  stop()
  isSlow = false
  if (credentials.value === undefined) return null
  const request = requests
  const answer = await ask<Seen>(
    place === 'control-plane' ? `networks/${tokens.value[0]?.network}/overview` : 'overview',
  )
  if (request !== requests) return answer
  batch(() => {
    failure.value = answer.refusal ?? null
    if (!answer.value) return
    overview.value = answer.value
    whyStale.value = answer.stale ?? null
  })
  failures = answer.refusal ? failures + 1 : 0
  if (answer.refusal?.error === 'UNAUTHENTICATED') return answer
  const afterMs = pollAfterMs(Date.now() - activeAt, failures)
  isSlow = afterMs > POLL_MS.least || document.hidden
  if (!paused.value && !document.hidden) timer = setTimeout(refresh, afterMs)
  return answer
}

/** Also drops the answer that is on its way. */
function stop(): void {
  clearTimeout(timer)
  requests += 1
  isSlow = true
}

function wake(): void {
  activeAt = Date.now()
  if (isSlow && !paused.value) void refresh()
}
