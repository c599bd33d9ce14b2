/** The waits of a cluster's probes over the time of a drill. */
import { html } from 'hono/html'
import type { Probe } from '../format.ts'

const [WIDTH, HEIGHT] = [360, 60]

export interface Period {
  readonly from: number
  readonly to: number
}

/** One column shows the longest wait of its time, so no outage is lost in a long drill. */
export function plotOf(probes: readonly Pick<Probe, 'at' | 'ms'>[], all: Period, shaded: Period | null, label: string) {
  const xOf = (at: number) =>
    Math.round(Math.min(1, Math.max(0, (at - all.from) / (all.to - all.from || 1))) * (WIDTH - 1))
  const columns = new Map<number, number>()
  for (const { at, ms } of probes) columns.set(xOf(at), Math.max(ms, columns.get(xOf(at)) ?? 0))
  const top = Math.max(1, ...columns.values())
  const bars = [...columns].map(([x, ms]) => `M${x + 0.5} ${HEIGHT}v-${Math.max(0.5, (ms / top) * HEIGHT).toFixed(1)}`)
  const shade =
    shaded &&
    html`<rect x="${xOf(shaded.from)}" width="${Math.max(0, xOf(shaded.to) - xOf(shaded.from))}" height="${HEIGHT}"/>`
  return html`<svg role="img" aria-label="${label}" viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none">${shade}<path d="${bars.join('')}"/></svg>`
}
