/**
 * The operations of the HTTP API: one entry for each operation of the registry, with the required role (ID7). The control
 * plane and arbiter nodes offer the same operations (MJ1).
 */

import * as z from 'zod'
import { ERROR_CODES, type ErrorCode } from '../base/errors.ts'
import * as id from '../base/id-schemas.ts'
import type { ClusterId, UnixMs } from '../base/ids.ts'
import { isoDate } from '../base/iso-date.ts'
import { LIMITS } from '../base/limits.ts'
import type { OperatorAction } from '../core/mastership/registry/messages.ts'
import type { OperatorRole } from '../formats/statements/types.ts'

const text = z.string().trim().min(1).max(LIMITS.operatorTextCharacters)

/** Common to all operations. */
const asked = z.object({
  why: text.describe('The reason, shown in the event log.'),
  /** Refuse the operation unless the registry has this version (RG1). */
  against: id.version.optional(),
  dryRun: z.boolean().default(false).describe('Return the outcome without changing anything.'),
})

export type Asked = z.infer<typeof asked>

export interface OperationRoute {
  readonly role: OperatorRole
  readonly summary: string
  readonly body: z.ZodType<Asked>
  /** `body` has passed the schema. */
  readonly action: (body: Asked, now: UnixMs) => OperatorAction
  /** Why the arbiter refuses this body at the time `now`, before it looks at the registry; null when it does not. */
  readonly refusal: (body: Asked, now: UnixMs) => string | null
}

function operation<Shape extends z.core.$ZodLooseShape>(
  role: OperatorRole,
  summary: string,
  shape: Shape,
  action: (body: z.infer<z.ZodObject<Shape>>, now: UnixMs) => OperatorAction,
  refusal: (body: z.infer<z.ZodObject<Shape>>, now: UnixMs) => string | null = () => null,
): OperationRoute {
  const body = asked.extend(shape) as unknown as z.ZodType<Asked>
  return { role, summary, body, action: action as never, refusal: refusal as never }
}

/**
 * A switchover planned for a time in the past would move the master at once, which nobody has asked for.
 * @param at 0 for a switchover now
 * @param clock the time of the operator, if it was sent
 */
function pastRefusal(
  { at, clock }: { readonly at: UnixMs; readonly clock?: UnixMs | undefined },
  now: UnixMs,
): string | null {
  if (at === 0 || at >= now - LIMITS.switchoverLateMs) return null
  const theirs = clock === undefined ? '' : `, and that of the operator ${isoDate(clock)}`
  return `the time of the switchover, ${isoDate(at)}, has passed: the clock of the arbiter says ${isoDate(now)}${theirs}`
}

/** HTTP status of a refused operation. Here 403 means only that the operator's role does not suffice. */
export function operationStatus(code: ErrorCode): number {
  const own: { readonly [Code in ErrorCode]?: number } = { NOT_ELECTABLE: 409, UNKNOWN_NODE: 404 }
  return own[code] ?? ERROR_CODES[code].status
}

/** MJ1: why a registry that arbiter nodes keep cannot be frozen (RG8); null for other operations. */
export function restoreRefusal(name: OperatorAction['act'], cluster: ClusterId): string | null {
  if (name !== 'freeze') return null
  return `the registry of ${cluster} is replicated by its arbiter nodes: it has no backup and cannot be restored (MJ1)`
}

const node = id.nodeId
/** Chosen by the caller, so that repeats are idempotent (RG1). */
const orderId = id.nonce

/** The compiler reports a missing operation. Operations that can lose data or contradict earlier votes need the role `owner`. */
export const OPERATIONS: { readonly [Name in OperatorAction['act']]: OperationRoute } = {
  order: operation(
    'operator',
    'Replace a master, and bar the node from election (RG9)',
    { id: orderId, node },
    (body) => ({
      act: 'order',
      id: body.id,
      node: body.node,
    }),
  ),
  evict: operation(
    'operator',
    'Bar a node until an operator clears it; replace it if it is master (RG9)',
    { id: orderId, node },
    (body) => ({
      act: 'evict',
      id: body.id,
      node: body.node,
    }),
  ),
  clear: operation('operator', 'Lift the quarantine of a node (RG9)', { node }, (body) => ({
    act: 'clear',
    node: body.node,
  })),
  switchover: operation(
    'operator',
    'Plan a clean change of master: no node is quarantined, nothing is lost',
    {
      id: orderId,
      to: node.nullable().default(null),
      at: id.unixMs
        .default(0 as UnixMs)
        .describe('When to switch, in ms since 1970. 0: now. A time in the past is refused.'),
      clock: id.unixMs.optional().describe('The time of the caller, for the text of a refusal.'),
    },
    (body) => ({ act: 'switchover', id: body.id, to: body.to, at: body.at }),
    pastRefusal,
  ),
  'cancel-switchover': operation('operator', 'Drop a planned switchover', {}, () => ({ act: 'cancel-switchover' })),
  pause: operation(
    'operator',
    'Prevent any change of master for a limited time (RG10)',
    { forMs: z.int().positive().max(LIMITS.pauseMs) },
    (body, now) => ({ act: 'pause', until: (now + body.forMs) as UnixMs }),
  ),
  resume: operation('operator', 'End a pause (RG10)', {}, () => ({ act: 'resume' })),
  fence: operation(
    'owner',
    'State that these hosts are switched off or disconnected (RG6, RG13)',
    { nodes: id.nodeIds },
    ({ nodes }) => ({ act: 'fence', nodes }),
  ),
  'allow-data-loss': operation('owner', 'Let a node take over once, even if data is lost (RG6)', { node }, (body) => ({
    act: 'allow-data-loss',
    node: body.node,
  })),
  'end-recovery': operation('owner', 'End a recovery that cannot complete (RC4)', {}, () => ({ act: 'end-recovery' })),
  freeze: operation(
    'operator',
    'Refuse all grants and changes until the nodes have restored the registry (RG8)',
    {},
    () => ({
      act: 'freeze',
    }),
  ),
}
