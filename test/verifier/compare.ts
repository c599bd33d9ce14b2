/** ID6: gives the same cases to several verifiers, as a node does, and collects each answer that is not the known one. */
import { toHex } from '@baton/shared/base/crypto/bytes'
import type { Verifier } from '@baton/shared/base/crypto/signing'
import { Random } from '../support/world/random.ts'
import { type Case, Cases, type Kind } from './cases.ts'

export interface Difference {
  readonly verifier: string
  readonly kind: Kind
  /** Enough to repeat it. */
  readonly text: string
}

/** Enough to keep the threads of the pools at work. */
const ROUND = 3_000
const CALL_MAX = 200

/**
 * @param verifiers by name. Those of one name share the cases, and work at the same time
 * @param onCase is called before the verifiers get the case
 */
export async function compare(
  verifiers: Readonly<Record<string, readonly Verifier[]>>,
  { seed, count }: { readonly seed: number; readonly count: number },
  onCase: (one: Case) => void = () => {},
): Promise<readonly Difference[]> {
  const [cases, random] = [new Cases(seed), new Random(~seed)]
  const differences: Difference[] = []
  for (let left = count; left > 0 && differences.length === 0; left -= ROUND) {
    const round = Array.from({ length: Math.min(left, ROUND) }, () => cases.next())
    round.forEach(onCase)
    const calls: Case[][] = []
    while (round.length > 0) calls.push(round.splice(0, 1 + random.integer(CALL_MAX)))
    for (const [verifier, all] of Object.entries(verifiers)) {
      const answers = await Promise.all(calls.map((call) => ask(random.pick(all), call, random)))
      const valid = answers.flat()
      for (const [at, one] of calls.flat().entries())
        if (valid[at] !== one.valid) differences.push({ verifier, kind: one.kind, text: describe(one) })
    }
  }
  return differences
}

/** One in ten calls is verified as votes are: one by one on this thread, while the other threads work. */
async function ask(verifier: Verifier, call: readonly Case[], random: Random): Promise<readonly boolean[]> {
  const [isAlone, isUrgent] = [random.chance(0.1), random.chance(0.3)]
  if (!isAlone) return verifier.verifyAll(call, { isUrgent })
  await new Promise(setImmediate)
  return call.map((one) => verifier.verify(one))
}

function describe({ valid, keyBytes, signature, message }: Case): string {
  return `${valid ? 'valid' : 'invalid'}: key ${toHex(keyBytes)}, signature ${toHex(signature)}, message ${toHex(message)}`
}
