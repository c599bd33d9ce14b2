/** Reads the input, and sends the lines that were not executed before. */

import { BatonError } from '@baton/shared/base/errors'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import { type InputLine, nameOf } from '../input/input-line.ts'
import { OrderedDispatch } from '../input/ordered-dispatch.ts'
import { withPauses } from '../input/with-pauses.ts'
import { type LineGroup, LineGroups } from './group-lines.ts'
import { decimalsFrom } from './input.ts'
import { digestOf, type ReadyLine } from './line-digest.ts'
import type { PaymentChecks } from './payment-checks.ts'
import type { Plan } from './plan.ts'
import { ordersOf, readLine } from './prepare-line.ts'
import type { Report } from './report.ts'
import type { Resumed } from './resume.ts'
import type { Sealing } from './sealing.ts'
import { type Sending, sendGroup } from './send-group.ts'
import { Slots } from './slots.ts'

export interface Pace {
  readonly concurrency: number
  /** The most lines that share a transaction. */
  readonly perTransaction: number
}

interface Run {
  readonly file: string
  readonly client: Sending['client']
  readonly pair: SigningKey | null
  readonly sealing: Sealing
  /** Null: the input is a stream. */
  readonly plan: Plan | null
  readonly checks: PaymentChecks
  readonly resumed: Resumed
  readonly report: Report
  readonly stopped: AbortSignal
  readonly pace: Pace
}

/** How long to wait for more lines of a pipe before those that have come are sent. */
const PAUSE_MS = 20

/**
 * Ends only when no transaction is in flight.
 * @param read its signal ends the wait for a silent pipe
 * @throws BatonError when the input ends early, or an outcome is unknown
 */
export async function sendLines(read: (signal: AbortSignal) => AsyncIterable<InputLine>, run: Run): Promise<void> {
  const { client, pair, sealing, resumed, report, stopped, pace } = run
  const dispatch = new OrderedDispatch(pace.concurrency)
  const groups = new LineGroups((await client.chainFacts()).rules >= 2 ? pace.perTransaction : 1)
  const fatal = new AbortController()
  const over = AbortSignal.any([stopped, fatal.signal])
  const slots = new Slots(pace.concurrency)
  const sending: Sending = {
    client,
    pair,
    sealing,
    decimalsOf: decimalsFrom(client),
    journal: resumed.journal,
    report,
    slots,
    isOver: () => over.aborted,
  }
  const send = async (ready: readonly LineGroup[]): Promise<void> => {
    for (const group of ready) {
      await dispatch.add([...new Set(group.flatMap(ordersOf))], () =>
        sendGroup(sending, group).catch((error: unknown) => fatal.abort(error)),
      )
    }
  }
  /** A wrong line that ends the input. The lines before it are still submitted. */
  let wrong: BatonError | undefined
  try {
    for await (const ready of dueLines(read(over), { ...run, stopped: over })) {
      if (ready instanceof BatonError) wrong = ready
      else await send(ready === null ? groups.takeOpen() : groups.add(ready))
    }
    await send(groups.takeOpen())
  } catch (error) {
    fatal.abort(error)
  }
  await dispatch.drained()
  fatal.signal.throwIfAborted()
  if (wrong !== undefined) throw wrong
}

/** Reports the other lines. Yields null when a stream pauses, and an error when a wrong line ends the input. */
async function* dueLines(input: AsyncIterable<InputLine>, run: Run): AsyncGenerator<ReadyLine | BatonError | null> {
  const { file, pair, plan, checks, resumed, report, stopped } = run
  const unread = plan?.lines.copy()
  for await (const line of plan === null ? withPauses(input, PAUSE_MS) : input) {
    if (stopped.aborted) return
    if (line === null) {
      yield null
      continue
    }
    const content = readLine(line)
    if (plan === null) {
      checks.take(line, content)
      const [refused] = await checks.refused()
      if (refused !== undefined) report.failed(line, new BatonError('BAD_REQUEST', refused.wrong!))
      if (refused !== undefined) return yield endedBy(line, true)
    }
    if (!content.ok) {
      report.failed(line, new BatonError(content.code, content.why))
      if (line.isNeeded) return yield endedBy(line, plan === null)
      continue
    }
    if (content.value.kind === 'actions' && pair === null) throw withoutKey(line)
    const digest = digestOf(content.value, pair?.publicKey ?? null)
    // A file that is being saved may end in the middle of an amount.
    if (unread?.take(digest) === false) throw hasChanged(file)
    const receipt = resumed.doneBefore.take(digest) ? null : resumed.settled.get(digest)?.shift()
    if (receipt === undefined) yield { line, content: content.value, digest }
    else if (receipt === null) report.doneBefore()
    else report.decided(line, receipt)
  }
  if (!stopped.aborted && (unread?.total ?? 0) > 0) throw hasChanged(file)
}

export function withoutKey(line: InputLine): BatonError {
  return new BatonError('BAD_REQUEST', `${nameOf(line)} is not signed, and no key was given to sign it`, {
    remedy: 'give --key FILE, a key created with `baton key create`, or --signer-command with --public-key',
  })
}

function endedBy(line: InputLine, isStream: boolean): BatonError {
  const goOn = isStream
    ? 'submit the rest from there on'
    : 'run the command again, without --restart: it continues there'
  return new BatonError(
    'BAD_REQUEST',
    `${nameOf(line)} is wrong, and what follows it depends on it: the rest was not submitted`,
    {
      remedy: `correct it and ${goOn}; --preview lists all wrong lines`,
    },
  )
}

function hasChanged(file: string): BatonError {
  return new BatonError('BAD_REQUEST', `${file} has changed while it was submitted`, {
    remedy:
      'when it is complete, run the command again, without --restart: it submits the lines that were not executed',
  })
}
