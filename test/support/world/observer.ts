/** Sees every step of a world and influences nothing. */
import type { AuditInput, AuditState, AuditStep } from '@baton/shared/core/mastership/audit/types'
import type { RegistryInput, RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { WorldAuthority } from './authority.ts'
import type { Host } from './host.ts'

export interface WorldObserver {
  stepped(host: Host, before: NodeState, input: NodeInput, step: NodeStep): void
  registryStepped(authority: WorldAuthority, before: RegistryState, input: RegistryInput, step: RegistryStep): void
  audited(before: AuditState, input: AuditInput, step: AuditStep): void
  /** A process stopped because of its disk. */
  stopped(host: Host, why: string): void
}
