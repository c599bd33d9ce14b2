/** SVG without a view box: x is in percent and y in pixels, so that nothing is stretched. A state has its own height or pattern besides its color. */
import type { ComponentChildren } from 'preact'
import type { Availability, AvailabilitySlot } from '../../../../api/availability.ts'
import { time } from '../text/language.ts'
import type { Cell, State } from './states.ts'

const STRIP = { height: 38, bottom: 38, bars: 28 }
const PLOT = { height: 126, bottom: 124, bars: 112 }
/** The rest of a slot's width is the gap to the next one. */
const BAR_PART = 0.84
const STATE_BARS: { readonly [Name in State]?: { readonly height: number; readonly fill: string } } = {
  good: { height: 10, fill: 'var(--good)' },
  partly: { height: 10, fill: 'var(--good)' },
  missed: { height: 19, fill: 'var(--warn)' },
  outage: { height: STRIP.bars, fill: 'var(--bad)' },
}
export const FILLS = { unknown: 'url(#unknown)', strong: 'var(--accent)', light: 'var(--edge)' }

/** Once on the page. */
export function Patterns() {
  return (
    <svg class="unseen" aria-hidden="true">
      <pattern id="unknown" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
        <rect width="1" height="5" fill="var(--edge)" opacity="0.6" />
      </pattern>
    </svg>
  )
}

/** @param part of the width of the bar */
function columnAt(index: number, count: number, part = 1) {
  return { x: `${(100 * index) / count}%`, width: `${(100 * BAR_PART * part) / count}%` }
}

export function Strip({ label, cells, say }: { label: string; cells: readonly Cell[]; say: (cell: Cell) => string }) {
  return (
    <svg width="100%" height={STRIP.height} role="img" aria-label={label}>
      {cells.map((cell, index) => (
        <g key={cell.from} data-state={cell.state}>
          <title>{say(cell)}</title>
          <CellBar cell={cell} index={index} count={cells.length} />
        </g>
      ))}
    </svg>
  )
}

function CellBar({ cell, index, count }: { cell: Cell; index: number; count: number }) {
  const { state, unknownMs, from, to, switches } = cell
  const bar = STATE_BARS[state]
  const known = state === 'partly' ? 1 - unknownMs / (to - from) : 1
  const fill = unknownMs > 0 || state === 'unknown' ? FILLS.unknown : 'transparent'
  return (
    <>
      <rect {...columnAt(index, count)} y={STRIP.bottom - STRIP.bars} height={STRIP.bars} fill={fill} />
      {bar && <rect {...columnAt(index, count, known)} y={STRIP.bottom - bar.height} {...bar} />}
      {switches > 0 && <circle cx={`${(100 * (index + BAR_PART / 2)) / count}%`} cy="4" r="4" fill={FILLS.strong} />}
    </>
  )
}

export function StateKey({ state, switches = 0, text }: { state: State; switches?: number; text: string }) {
  const cell = { from: 0, to: 1, voted: 0, missed: 0, outageMs: 0, unknownMs: 0, switches, state }
  return (
    <Key text={text} viewBox={switches > 0 ? '0 -8 24 24' : `0 ${STRIP.bottom - STRIP.bars} 24 ${STRIP.bars}`}>
      <CellBar cell={cell} index={0} count={1} />
    </Key>
  )
}

export function FillKey({ fill, text }: { fill: string; text: string }) {
  return (
    <Key text={text} viewBox="0 0 18 18">
      <rect width="15" height="18" fill={fill} />
    </Key>
  )
}

function Key({ text, viewBox, children }: { text: string; viewBox: string; children: ComponentChildren }) {
  return (
    <li>
      <svg width="18" height="18" viewBox={viewBox} aria-hidden="true">
        {children}
      </svg>
      {text}
    </li>
  )
}

export interface Scale {
  /** From 0 at the bottom to 1 at the top. */
  readonly partOf: (value: number) => number
  readonly lines: readonly { readonly value: number; readonly text: string }[]
}

interface BarsProps {
  readonly label: string
  readonly slots: readonly AvailabilitySlot[]
  readonly scale: Scale
  /** The tallest first. */
  readonly barsOf: (slot: AvailabilitySlot) => readonly { readonly value: number; readonly fill: string }[]
  readonly say: (slot: AvailabilitySlot) => string
}

export function Bars({ label, slots, scale, barsOf, say }: BarsProps) {
  const heightOf = (value: number) => Math.max(1, PLOT.bars * scale.partOf(value))
  return (
    <svg width="100%" height={PLOT.height} role="img" aria-label={label}>
      {slots.map((slot, index) => (
        <g key={slot.from}>
          <title>{say(slot)}</title>
          <rect
            {...columnAt(index, slots.length)}
            y={PLOT.bottom - PLOT.bars}
            height={PLOT.bars}
            fill={slot.unknownMs > 0 ? FILLS.unknown : 'transparent'}
          />
          {barsOf(slot).map(({ value, fill }) => (
            <rect
              key={fill}
              {...columnAt(index, slots.length)}
              y={PLOT.bottom - heightOf(value)}
              height={heightOf(value)}
              fill={fill}
            />
          ))}
        </g>
      ))}
      <rect width="100%" y={PLOT.bottom} height="1" fill="var(--edge)" />
      {scale.lines.map(({ value, text }) => (
        <g key={value}>
          <rect width="100%" y={PLOT.bottom - heightOf(value)} height="1" fill="var(--edge)" opacity="0.5" />
          <text x="-6" y={PLOT.bottom - heightOf(value) + 4} text-anchor="end">
            {text}
          </text>
        </g>
      ))}
    </svg>
  )
}

/** Hours and minutes at the beginning, at each quarter and at the end. */
export function TimeAxis({ record: { slots, slotMs } }: { record: Availability }) {
  const quarterMs = (slots.length * slotMs) / 4
  return (
    <svg width="100%" height="16" aria-hidden="true">
      {['start', 'middle', 'middle', 'middle', 'end'].map((anchor, quarter) => (
        <text key={quarter} x={`${25 * quarter}%`} y="12" text-anchor={anchor}>
          {time((slots[0]?.from ?? 0) + quarter * quarterMs).slice(-8, -3)}
        </text>
      ))}
    </svg>
  )
}
