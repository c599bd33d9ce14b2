/** Unix time in milliseconds, with a fraction. Comparable between processes of one machine. */
export function nowMs(): number {
  return performance.timeOrigin + performance.now()
}
