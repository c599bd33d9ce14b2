/** Loaded into a node before its own code (`--import`). Sets the wall clock `BATON_TEST_AHEAD_MS` ahead. Monotonic time is unchanged. */
const ahead = Number(process.env.BATON_TEST_AHEAD_MS)
const RealDate = Date

globalThis.Date = class extends RealDate {
  constructor(...parts: [] | [number]) {
    if (parts.length === 0) super(RealDate.now() + ahead)
    else super(...parts)
  }
  static override now(): number {
    return RealDate.now() + ahead
  }
} as DateConstructor
