/** The course of a drill: begin, go away, hold, come back. */

import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import { type Access, urlsOf } from './access.ts'
import { GaveUp, goAway, hold } from './away.ts'
import { WayBack } from './back.ts'
import { type Cause, stepOfKind } from './format.ts'
import { PROOF_TIME } from './gather.ts'
import type { Beginning, Journal } from './journal.ts'
import type { Prepared } from './prepare.ts'
import { Prober } from './prober.ts'
import { Probing } from './probing.ts'

export interface Begun {
  readonly beginning: Omit<Beginning, 'settings'>
  readonly probers: readonly Prober[]
}

/** Gets what the return waits for. */
type Tell = (missing: readonly string[]) => void

/** Writes and proves the first probe of each cluster, before any master moves. @throws BatonError DRILL_REFUSED */
export async function beginDrill(
  access: Access,
  { plan, addresses, lastEvents }: Prepared,
  signer: SigningKey,
): Promise<Begun> {
  const probers = plan.parts.map(
    (part) => new Prober(plan, part.cluster, access.client(urlsOf(plan, part, addresses)), signer),
  )
  const inTime = AbortSignal.timeout(plan.bounds.outageMs)
  try {
    const firsts = await Promise.all(
      probers.map(async (prober, at) => {
        const probe = await prober.next(inTime)
        const { text } = await prober.client.proof({ transaction: probe.id }, PROOF_TIME)
        return { probe, proof: text, lastEvent: lastEvents[at] ?? null }
      }),
    )
    const key = signer.publicKey
    const { text: keyProof } = await probers[0]!.client.proof({ query: `key/${key}` }, PROOF_TIME)
    return { beginning: { plan, key, keyProof, addresses: [...addresses], firsts }, probers }
  } catch (cause) {
    const why = cause === inTime.reason ? 'it has no answer within --max-outage' : messageOf(cause)
    throw new BatonError('DRILL_REFUSED', `the first probe cannot be written and proven: ${why}`, {
      remedy: 'check with `baton submit` that this key can write a record; a closed network must admit it first',
      cause,
    })
  }
}

/** Whatever happens on the way out, it comes back. @param interrupted its reason is the name of a signal */
export async function runDrill(
  access: Access,
  journal: Journal,
  {
    probers,
    interrupted,
    tell,
  }: { readonly probers: readonly Prober[]; readonly interrupted: AbortSignal; readonly tell: Tell },
): Promise<void> {
  const ended = new AbortController()
  const giveUp = (cause: Cause) => {
    if (ended.signal.aborted) return
    ended.abort()
    journal.note(cause)
  }
  const interrupt = () => giveUp({ kind: 'interrupted', detail: String(interrupted.reason) })
  journal.note({ kind: 'began' })
  if (interrupted.aborted) interrupt()
  interrupted.addEventListener('abort', interrupt)
  const probing = new Probing(probers, journal, giveUp)
  const drill = { access, journal, signal: ended.signal }
  try {
    await hold(drill, await goAway(drill))
  } catch (error) {
    giveUp(error instanceof GaveUp ? error.cause : { kind: 'error', detail: messageOf(error) })
  }
  // There is nothing left to give up. An outage on the way back shows in the probes.
  ended.abort()
  await new WayBack(access, journal, tell).go()
  await probing.end()
}

/** DR5: for a drill whose process has ended before its report. No probes are written. */
export async function takeOver(access: Access, journal: Journal, tell: Tell): Promise<void> {
  if (stepOfKind(journal.steps, 'whole') !== undefined) return
  journal.note({ kind: 'killed' })
  await new WayBack(access, journal, tell).go()
}
