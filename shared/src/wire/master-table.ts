/** HI5: what fits into a master table. A renewed certificate wraps the first one, so the credentials of a large network can exceed a frame. */

import type { Credential, Jws } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { peekGrant } from '../trust/credential.ts'

/** For the other fields, the header and the signature. */
const ENVELOPE_CHARACTERS = 1_024

/** In their order. The oldest grants are left out first: blocks and greetings have long spread them (NW2). */
export function fittingMasters(all: readonly Credential[]): readonly Credential[] {
  // Base64 makes four characters of three.
  let room = ((LIMITS.masterTableCharacters - ENVELOPE_CHARACTERS) * 3) / 4
  const fitting = new Set<Credential>()
  for (const credential of all.toSorted((a, b) => issuedAt(b) - issuedAt(a))) {
    room -= JSON.stringify(credential).length + 1
    if (room >= 0) fitting.add(credential)
  }
  return all.filter((credential) => fitting.has(credential))
}

/** Whether the table fits into one frame beside the view of any registry. Otherwise it follows the welcome in a frame of its own. */
export function fitsWelcome(table: Jws): boolean {
  return table.length <= LIMITS.controlFrameBytes - LIMITS.registerCharacters
}

function issuedAt({ grant }: Credential): number {
  const read = peekGrant(grant)
  return read.ok ? read.value.issuedAt : 0
}
