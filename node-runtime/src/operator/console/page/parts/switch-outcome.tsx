/** What has become of an operation that asks for another master. It follows the overview until the switch has happened or was dropped. */

import type { RegistrySummary } from '@baton/shared/core/mastership/registry/messages'
import type { ClusterFacts } from '@baton/shared/insight/overview'
import { href } from '../state/route.ts'
import { t, time } from '../text/language.ts'
import { Mark } from './elements.tsx'

interface Props {
  readonly facts: ClusterFacts
  /** The registry right after the operation. */
  readonly asked: RegistrySummary
  /** The node that the operator has named. */
  readonly to: string | null
}

export function SwitchOutcome({ facts, asked, to }: Props) {
  const { operation: texts, pages } = t()
  const { cluster, master, version, switchover, orders } = facts
  const old = asked.master ?? ''
  const isOver = (master?.epoch ?? 0) > (asked.epoch ?? 0)
  const next = isOver && master?.node !== old ? master?.node : undefined
  if (next !== undefined && to !== null && next !== to) return <Mark tone="bad">{texts.another(next, to)}</Mark>
  if (next !== undefined) return <Mark tone="good">{texts.switched(next)}</Mark>
  if (!isOver && switchover?.due === false) return <Mark tone="good">{texts.planned(time(switchover.at))}</Mark>
  if (!isOver && ((version ?? 0) < (asked.version ?? 0) || switchover !== null || orders.length > 0))
    return <Mark tone="plain">{texts.waits(old)}</Mark>
  return (
    <Mark tone="bad">
      {texts.dropped(old)} <a href={href('events', { log: cluster, kind: 'switches' })}>{pages.events}</a>
    </Mark>
  )
}
