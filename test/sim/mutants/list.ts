import { ARBITER_MUTANTS } from './arbiter-mutants.ts'
import { AUDIT_MUTANTS } from './audit-mutants.ts'
import { CONSENSUS_MUTANTS } from './consensus-mutants.ts'
import { CONTINUATION_MUTANTS } from './continuation-mutants.ts'
import { ELECTION_MUTANTS } from './election-mutants.ts'
import { FIRST_START_MUTANTS } from './first-start-mutants.ts'
import { GUARD_MUTANTS } from './guard-mutants.ts'
import { IDENTITY_MUTANTS } from './identity-mutants.ts'
import { LEDGER_MUTANTS } from './ledger-mutants.ts'
import { MEMBER_MUTANTS } from './member-mutants.ts'
import type { Mutant } from './mutant.ts'
import { NAMED_BLOCK_MUTANTS } from './named-block-mutants.ts'
import { OLD_DISK_MUTANTS } from './old-disk-mutants.ts'
import { PLACEMENT_MUTANTS } from './placement-mutants.ts'
import { POLICY_MUTANTS } from './policy-mutants.ts'
import { RECORD_MUTANTS } from './record-mutants.ts'
import { RECOVERY_MUTANTS } from './recovery-mutants.ts'
import { REGISTRY_MUTANTS } from './registry-mutants.ts'
import { RESTORE_MUTANTS } from './restore-mutants.ts'
import { RETENTION_MUTANTS } from './retention-mutants.ts'
import { SCHEDULER_MUTANTS } from './scheduler-mutants.ts'
import { SHORT_WAIT_MUTANTS } from './short-wait-mutants.ts'
import { SIGNER_MUTANTS } from './signer-mutants.ts'
import { SWITCHOVER_MUTANTS } from './switchover-mutants.ts'

export const MUTANTS: readonly Mutant[] = [
  ...GUARD_MUTANTS,
  ...ELECTION_MUTANTS,
  ...REGISTRY_MUTANTS,
  ...CONSENSUS_MUTANTS,
  ...RECOVERY_MUTANTS,
  ...AUDIT_MUTANTS,
  ...SWITCHOVER_MUTANTS,
  ...ARBITER_MUTANTS,
  ...IDENTITY_MUTANTS,
  ...OLD_DISK_MUTANTS,
  ...SIGNER_MUTANTS,
  ...RECORD_MUTANTS,
  ...SHORT_WAIT_MUTANTS,
  ...FIRST_START_MUTANTS,
  ...POLICY_MUTANTS,
  ...MEMBER_MUTANTS,
  ...CONTINUATION_MUTANTS,
  ...LEDGER_MUTANTS,
  ...PLACEMENT_MUTANTS,
  ...SCHEDULER_MUTANTS,
  ...RETENTION_MUTANTS,
  ...RESTORE_MUTANTS,
  ...NAMED_BLOCK_MUTANTS,
]
