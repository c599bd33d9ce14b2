/** How the parts of `make-data.ts` run the command `baton`, and stop a node. */
import { batonWithin } from '../e2e/command.ts'
import type { E2eNetwork } from '../e2e/network.ts'

export const WAIT_MS_MAX = 90_000
/** No test may fail because a token or a change has expired. */
export const FAR_AWAY = '2100-01-01T00:00:00Z'

/** @throws Error with the output, unless the status is 0 */
export async function baton(...options: string[]): Promise<string> {
  const { status, output, errors } = await batonWithin(WAIT_MS_MAX, ...options)
  if (status !== 0) throw new Error(`baton ${options.join(' ')}: status ${status}\n${output}${errors}`)
  return output
}

export async function batonJson<Printed>(...options: string[]): Promise<Printed> {
  return JSON.parse(await baton(...options, '--json'))
}

export async function stopNode(network: E2eNetwork, node: string): Promise<void> {
  network.signal(node, 'SIGTERM')
  await network.ended(node, WAIT_MS_MAX)
}
