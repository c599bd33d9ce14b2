/** How the parts of `make-data.ts` run the command `baton`. */
import { batonWithin } from '../e2e/command.ts'

export const WAIT_MS_MAX = 90_000

/** @throws Error with the output, unless the status is 0 */
export async function baton(...options: string[]): Promise<string> {
  const { status, output, errors } = await batonWithin(WAIT_MS_MAX, ...options)
  if (status !== 0) throw new Error(`baton ${options.join(' ')}: status ${status}\n${output}${errors}`)
  return output
}

export async function batonJson<Printed>(...options: string[]): Promise<Printed> {
  return JSON.parse(await baton(...options, '--json'))
}
