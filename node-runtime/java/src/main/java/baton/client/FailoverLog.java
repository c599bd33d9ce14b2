package baton.client;

import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.WeakHashMap;

/** API31: logs when the client leaves a node, and when that node serves again. A failover throws nothing, so a program could not tell otherwise. */
final class FailoverLog {
  private static final System.Logger LOG = System.getLogger("baton.client");
  /** All threads meet the same failure, and a node may fail every write between two reads that it serves. */
  private static final long WARN_AGAIN_MS = 10_000;
  private static final int CHARACTERS_MAX = 1_000;

  private record Warning(long at, boolean isOpen) {}

  private static final Map<Node, Warning> WARNINGS = new WeakHashMap<>();

  private FailoverLog() {}

  static void left(Node node, BatonException error) {
    // These are answers of a node that is well, or the end of the client.
    if (error instanceof RefusedException || error instanceof NotFoundException || error.code().equals("STOPPED")) return;
    String why = error.getMessage().replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", " ");
    log(opensWarning(node) ? Level.WARNING : Level.DEBUG, "left " + node.url + ": " + why.substring(0, Math.min(why.length(), CHARACTERS_MAX)));
  }

  static void served(Node node) {
    if (closesWarning(node)) log(Level.INFO, node.url + " serves again");
  }

  private static void log(Level level, String message) {
    try {
      LOG.log(level, message);
    } catch (RuntimeException ofHandler) {
      // A log that fails must not replace the receipt of a payment, or hide that its outcome is unknown.
    }
  }

  private static synchronized boolean opensWarning(Node node) {
    Warning last = WARNINGS.get(node);
    if (last != null && Node.now() - last.at < WARN_AGAIN_MS) return false;
    WARNINGS.put(node, new Warning(Node.now(), true));
    return true;
  }

  private static synchronized boolean closesWarning(Node node) {
    Warning last = WARNINGS.get(node);
    if (last == null || !last.isOpen) return false;
    WARNINGS.put(node, new Warning(last.at, false));
    return true;
  }
}
