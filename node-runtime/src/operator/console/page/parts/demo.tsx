/** The faults of `baton demo`. */
import { useRef, useState } from 'preact/hooks'
import { DEMO_FAULTS, type DemoFault } from '../../protocol.ts'
import { refresh } from '../state/live.ts'
import { ask, type Refusal } from '../state/session.ts'
import { t } from '../text/language.ts'
import { Card, Refused } from './elements.tsx'

/** A repair starts nodes one by one. */
const REPAIR_MS = 180_000

export function Demo({ clusters }: { clusters: readonly string[] }) {
  const { demo, pages } = t()
  const chosen = useRef<HTMLSelectElement>(null)
  const [state, setState] = useState<'working' | 'done' | Refusal | null>(null)
  async function cause(fault: DemoFault) {
    if (state === 'working') return
    setState('working')
    const { refusal } = await ask('demo', { body: { fault, cluster: chosen.current?.value }, withinMs: REPAIR_MS })
    setState(refusal ?? 'done')
    await refresh()
  }
  return (
    <Card title={demo.title}>
      <div class="controls">
        <label>
          {pages.cluster}
          <select ref={chosen}>
            {clusters.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        {DEMO_FAULTS.map((fault) => (
          <button
            type="button"
            key={fault}
            class={fault === 'heal' ? 'primary' : ''}
            aria-disabled={state === 'working'}
            onClick={() => cause(fault)}
          >
            {demo[fault]}
          </button>
        ))}
        <span class="soft progress" aria-live="polite">
          {typeof state === 'string' && demo[state]}
        </span>
      </div>
      {typeof state === 'object' && <Refused refusal={state} />}
    </Card>
  )
}
