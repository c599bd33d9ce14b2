/** All kinds of faults by name. */

import { clockFaults } from './clocks.ts'
import { diskFaults } from './disks.ts'
import { edgeFaults } from './edges.ts'
import { errorFaults } from './errors.ts'
import { firstStartFaults } from './first-starts.ts'
import { lateCopyFaults } from './late-copies.ts'
import { linkFaults, silentLinkFaults } from './links.ts'
import { lostDiskFaults } from './lost-disks.ts'
import { memberFaults } from './members.ts'
import { narrowWireFaults } from './narrow-wires.ts'
import { oldCopyFaults } from './old-copies.ts'
import { oldDiskFaults, oldMemberFaults, oldStandbyFaults } from './old-disks.ts'
import { oldLogFaults } from './old-logs.ts'
import { oldMasterFaults } from './old-masters.ts'
import { fencingFaults, operatorFaults, signerFaults } from './operators.ts'
import { policyFaults } from './policies.ts'
import { processFaults, proposerFaults } from './processes.ts'
import { putBackSeatFaults } from './put-back-seats.ts'
import { recoveryFaults } from './recoveries.ts'
import { lastDiskFaults, restartFaults } from './restarts.ts'
import { revocationFaults, successorFaults } from './revocations.ts'
import { rivalFaults } from './rivals.ts'
import { sequenceFaults } from './sequences.ts'
import type { Fault } from './stage.ts'
import { homeFaults, switchoverFaults } from './switchovers.ts'
import { theftFaults } from './thefts.ts'
import { twinFaults } from './twins.ts'

const FIRST = {
  ...processFaults,
  ...diskFaults,
  ...linkFaults,
  ...edgeFaults,
  ...clockFaults,
  ...recoveryFaults,
  ...operatorFaults,
  ...errorFaults,
}

const LATER = {
  ...sequenceFaults,
  ...oldMasterFaults,
  ...lateCopyFaults,
  ...lostDiskFaults,
  ...twinFaults,
  ...switchoverFaults,
  ...revocationFaults,
  ...rivalFaults,
  ...putBackSeatFaults,
  ...theftFaults,
  ...oldDiskFaults,
  ...oldMemberFaults,
  ...firstStartFaults,
  ...oldStandbyFaults,
  ...oldLogFaults,
  ...silentLinkFaults,
  ...narrowWireFaults,
  ...restartFaults,
  ...oldCopyFaults,
  ...lastDiskFaults,
  ...fencingFaults,
  ...policyFaults,
  ...memberFaults,
  ...signerFaults,
  ...homeFaults,
  ...successorFaults,
  ...proposerFaults,
}

export type FaultKind = keyof typeof FIRST | keyof typeof LATER
export const FAULT_KINDS: Readonly<Record<FaultKind, Fault>> = { ...FIRST, ...LATER }
/** Whether a seed has one of these newer kinds is drawn from a separate stream, so that older seeds keep all their other draws. */
export const DRAWN_APART: ReadonlySet<string> = new Set(Object.keys(LATER))
/** No seed draws these kinds: they leave a state that only an operator can end, must be the only fault, or serve one mutant. They run only when named. */
export const NEVER_DRAWN: ReadonlySet<FaultKind> = new Set([
  ...(Object.keys(theftFaults) as (keyof typeof theftFaults)[]),
  ...(Object.keys(oldMemberFaults) as (keyof typeof oldMemberFaults)[]),
  ...(Object.keys(lastDiskFaults) as (keyof typeof lastDiskFaults)[]),
  ...(Object.keys(successorFaults) as (keyof typeof successorFaults)[]),
  ...(Object.keys(proposerFaults) as (keyof typeof proposerFaults)[]),
])
