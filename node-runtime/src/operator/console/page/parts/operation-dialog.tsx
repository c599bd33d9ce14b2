/** One operation, as on the command line (CLI9): a reason, a dry run, then the operation against the version that the dry run has shown (RG1). */

import { toHex } from '@baton/shared/base/crypto/bytes'
import { LIMITS } from '@baton/shared/base/limits'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import type { ClusterFacts } from '@baton/shared/insight/overview'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ConsoleOperation } from '../../protocol.ts'
import { paused, refresh } from '../state/live.ts'
import { ask, type Refusal } from '../state/session.ts'
import { effectOf } from '../text/effects.ts'
import { t, time } from '../text/language.ts'
import { Form, Mark, Refused, Said } from './elements.tsx'
import { SwitchOutcome } from './switch-outcome.tsx'

export interface Intent {
  readonly operation: ConsoleOperation
  readonly node?: string | undefined
}

interface Plan {
  readonly body: { readonly against: number }
  readonly master: string
  readonly events: readonly RegistryEvent[]
  readonly state: { readonly switchover: ClusterFacts['switchover'] } | null
  readonly done: boolean
}

export function OperationDialog({
  network,
  facts,
  intent,
  closed,
}: {
  network: string
  facts: ClusterFacts
  intent: Intent
  closed: () => void
}) {
  const { operation: texts, operations } = t()
  const { operation, node } = intent
  const { cluster } = facts
  const dialog = useRef<HTMLDialogElement>(null)
  const outcome = useRef<HTMLDivElement>(null)
  const [plan, setPlan] = useState<Plan | null>(null)
  const [refusal, setRefusal] = useState<Refusal | undefined>()
  const [busy, setBusy] = useState(false)
  useLayoutEffect(() => dialog.current?.showModal(), [])
  // The focus leaves the button, so that a second Enter does not confirm what nobody has read.
  useLayoutEffect(() => outcome.current?.focus(), [plan])
  const send = (body: object) =>
    ask<Pick<Plan, 'events' | 'state'>>(`networks/${network}/clusters/${cluster}/acts/${operation}`, { cluster, body })

  async function dryRun(fields: Record<string, string>) {
    const { version, master } = (await refresh())?.value?.clusters.find((one) => one.cluster === cluster) ?? facts
    const body = { ...parametersOf(intent, fields, master?.node), why: fields.why, against: version ?? 0 }
    const { value, refusal } = await send({ ...body, dryRun: true })
    if (value) setPlan({ body, master: master?.node ?? '', events: value.events, state: value.state, done: false })
    return refusal
  }

  async function perform(shown: Plan) {
    const { value, refusal } = await send({ ...shown.body, dryRun: false })
    setPlan(value ? { ...shown, events: value.events, done: true } : null)
    paused.value = false
    void refresh()
    if (refusal?.error === 'STALE_VERSION') return { error: refusal.error, message: texts.changed }
    return refusal?.error === 'UNREACHABLE' ? { ...refusal, remedy: texts.unsure } : refusal
  }

  async function submit(fields: Record<string, string>) {
    if (busy || plan?.done) return
    setBusy(true)
    setRefusal(undefined)
    setRefusal(await (plan === null ? dryRun(fields) : perform(plan)))
    setBusy(false)
  }

  const name = node ?? cluster
  const planned = operation === 'switchover' ? plan?.state?.switchover : null
  const isSwitch = planned || operation === 'order' || (operation === 'evict' && node === plan?.master)
  const asked = isSwitch ? plan?.events[0]?.after : undefined
  const barred = facts.nodes.find(({ bar }) => bar?.evicted)
  const isDangerous = operation === 'order' || operation === 'evict'
  return (
    <dialog ref={dialog} onClose={closed} aria-labelledby="operation">
      <h2 id="operation">
        {operations[operation]}: {name}
      </h2>
      <p class="soft">{effectOf(operation)}</p>
      <Form submit={submit}>
        <fieldset class="controls" disabled={busy || plan !== null}>
          <Fields operation={operation} facts={facts} />
        </fieldset>
        {plan && (
          <div class="outcome" ref={outcome} tabIndex={-1}>
            {!plan.done && planned && (
              <p>{texts.wouldSwitch(planned.to ?? texts.best, planned.due ? null : time(planned.at))}</p>
            )}
            {!plan.done ? (
              texts.would(plan.body.against, plan.master)
            ) : asked ? (
              <p role="status">
                <SwitchOutcome facts={facts} asked={asked} to={planned?.to ?? null} />
              </p>
            ) : (
              <Mark tone="good">{texts.done}</Mark>
            )}
            <ul class="lines" hidden={plan.done && asked !== undefined}>
              {plan.events.map(({ event, who, why }) => (
                <li key={event}>
                  <code>{event}</code> <Said text={`${who}: ${why}`} />
                </li>
              ))}
            </ul>
          </div>
        )}
        {plan?.done === false && isDangerous && (
          <label class="grow">
            {texts.type(name)}
            <input required pattern={name} autocomplete="off" autocapitalize="off" />
          </label>
        )}
        <Refused
          refusal={
            refusal?.error === 'NOT_ELECTABLE' && barred
              ? { ...refusal, remedy: texts.clearFirst(barred.node) }
              : refusal
          }
        />
        <div class="controls end">
          <button type="button" onClick={() => dialog.current?.close()}>
            {plan?.done ? texts.close : texts.cancel}
          </button>
          {!plan?.done && (
            <button type="submit" class={plan && isDangerous ? 'danger' : 'primary'} aria-disabled={busy}>
              {plan ? texts.confirm : texts.dryRun}
            </button>
          )}
        </div>
      </Form>
    </dialog>
  )
}

function Fields({ operation, facts }: { operation: ConsoleOperation; facts: ClusterFacts }) {
  const { operation: texts, words } = t()
  return (
    <>
      <label class="grow">
        {words.reason}
        <input name="why" required pattern=".*\S.*" maxLength={LIMITS.operatorTextCharacters} autocomplete="off" />
      </label>
      {operation === 'pause' && (
        <label>
          {texts.minutes}
          <input name="minutes" type="number" required min={1} max={LIMITS.pauseMs / 60_000} defaultValue="15" />
        </label>
      )}
      {operation === 'switchover' && (
        <>
          <label>
            {texts.to}
            <select name="to">
              <option value="">{texts.best}</option>
              {facts.nodes
                .filter(({ role }) => role === 'standby')
                .map(({ node }) => (
                  <option key={node}>{node}</option>
                ))}
            </select>
          </label>
          <label>
            {texts.at}
            <input name="at" type="datetime-local" />
          </label>
        </>
      )}
    </>
  )
}

function parametersOf(
  { operation, node }: Intent,
  { minutes, to, at }: Record<string, string>,
  master: string | undefined,
): object {
  // `randomUUID` is withheld on plain http.
  const id = toHex(crypto.getRandomValues(new Uint8Array(16)))
  if (operation === 'pause') return { forMs: Number(minutes) * 60_000 }
  if (operation === 'switchover') return { id, to: to || null, at: at ? Date.parse(at) : 0, clock: Date.now() }
  return operation === 'order' || operation === 'evict' ? { id, node: node ?? master } : { node }
}
