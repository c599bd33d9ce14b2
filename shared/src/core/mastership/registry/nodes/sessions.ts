/** The opening and closing of nodes' sessions since the authority started (RG3). */
import { stepOf } from '../../../../base/step.ts'
import type { RegistryContext, RegistryInput, RegistrySend, RegistryStep } from '../messages.ts'
import type { Created, RegistryState } from '../types.ts'
import { flushReports } from './reports.ts'

type Input<Name extends RegistryInput['kind']> = Extract<RegistryInput, { readonly kind: Name }>

type State = RegistryState & { readonly registry: Created }

/** Keeps only the newest session of a node, because the platform may never report that an older one has closed. */
export function openSession(state: State, input: Input<'sessionOpened'>, context: RegistryContext): RegistryStep {
  if (!state.registry.nodes.has(input.node)) {
    return stepOf(state, { rejected: { code: 'UNKNOWN_NODE', why: `${input.node} has never registered` } })
  }
  const older = state.hearing.sessions.get(input.node)
  const sessions = new Map(state.hearing.sessions).set(input.node, {
    state: 'open',
    id: input.session,
    at: context.now,
  })
  const superseded = older?.state === 'open' && older.id !== input.session
  const send: RegistrySend[] = superseded ? [{ kind: 'closeSession', session: older.id }] : []
  return stepOf({ ...state, hearing: { ...state.hearing, sessions } }, { send })
}

/** Ignores the closing of a session that a newer one has replaced: it says nothing about the node. */
export function closeSession(
  state: RegistryState,
  input: Input<'sessionClosed'>,
  context: RegistryContext,
): RegistryStep {
  const session = state.hearing.sessions.get(input.node)
  if (session?.state !== 'open' || session.id !== input.session) return stepOf(state)
  const closed = { state: 'closed', id: session.id, at: context.now } as const
  const hearing = { ...state.hearing, sessions: new Map(state.hearing.sessions).set(input.node, closed) }
  // The node may be dead. Write its log length now, because its next claim must match it (EL6).
  const flushed = flushReports({ ...state, hearing }, context.now, input.node)
  return { ...flushed, send: [{ kind: 'sessionClosed', node: input.node }] }
}
