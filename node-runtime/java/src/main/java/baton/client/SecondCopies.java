package baton.client;

/** API34: when a write also goes to a second node. A transaction is executed once, so a copy costs only its way. */
final class SecondCopies {
  private static final double LATE_FACTOR = 1.5;
  private static final long LATE_MORE_MS_MIN = 30;
  /** Copies that do not win are at most a tenth of the writes, so that they add little to an overload. */
  private static final double ALLOWED_PER_WRITE = 0.1;
  private static final double ALLOWED_MAX = 20;

  /** Infinite before the first answer. */
  private double usualMs = Double.POSITIVE_INFINITY;
  private double allowed = ALLOWED_MAX;

  /** Whether a write that has waited so long gets a copy. A node that answers other calls is only busy. */
  synchronized boolean take(long waitedMs, long quietMs) {
    if (allowed < 1 || quietMs < usualMs || waitedMs < Math.max(LATE_FACTOR * usualMs, usualMs + LATE_MORE_MS_MIN)) return false;
    allowed -= 1;
    return true;
  }

  /** One outage does not lengthen the usual wait. */
  synchronized void answered(long ms, boolean isByCopy) {
    usualMs = Double.isInfinite(usualMs) ? ms : usualMs + (Math.min(ms, 2 * usualMs + 1) - usualMs) / 8;
    allowed = Math.min(ALLOWED_MAX, allowed + (isByCopy ? 1 : ALLOWED_PER_WRITE));
  }
}
