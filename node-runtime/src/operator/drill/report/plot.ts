/** The waits of a cluster's probes over the time of a drill. */
import { html } from 'hono/html'
import type { Probe } from '../format.ts'

const [WIDTH, HEIGHT] = [360, 60]

export interface Period {
  readonly from: number
  readonly to: number
}

/** A wait is as wide and as high as it is long. A column shows the longest one of its time, so no outage is lost in a long drill. */
export function plotOf(probes: readonly Pick<Probe, 'at' | 'ms'>[], all: Period, shaded: Period | null, label: string) {
  const xOf = (at: number) =>
    Math.round(Math.min(1, Math.max(0, (at - all.from) / (all.to - all.from || 1))) * (WIDTH - 1))
  const columns = new Map<number, number>()
  for (const { at, ms } of probes) {
    for (let x = xOf(at); x <= xOf(at + ms); x++) columns.set(x, Math.max(ms, columns.get(x) ?? 0))
  }
  const top = Math.max(1, ...columns.values())
  const bars = [...columns].map(([x, ms]) => `M${x + 0.5} ${HEIGHT}v-${Math.max(0.5, (ms / top) * HEIGHT).toFixed(1)}`)
  const shade =
    shaded &&
    html`<rect x="${xOf(shaded.from)}" width="${Math.max(0, xOf(shaded.to) - xOf(shaded.from))}" height="${HEIGHT}"/>`
  return html`<svg role="img" aria-label="${label}" viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none">${shade}<path d="${bars.join('')}"/></svg>`
}
