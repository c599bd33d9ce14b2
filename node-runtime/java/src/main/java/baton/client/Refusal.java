package baton.client;

import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Why a node has refused a transaction.
 *
 * @param isFinal API32: the node has found it in no block, and the cause never ends. A used quota or a frozen key may
 * @param mayBeExecuted HI4: it has expired, and the node lacks the ids of earlier blocks
 */
record Refusal(boolean isFinal, boolean mayBeExecuted) {
  /** With any other code, another node may still take the transaction. */
  static final Set<String> CODES =
      Set.of("TRANSACTION_MALFORMED", "TRANSACTION_SIGNATURE", "TRANSACTION_NETWORK", "TRANSACTION_REJECTED", "BODY_TOO_LARGE");
  private static final Set<String> FINAL = Set.of("EXPIRED", "WRONG_SEQUENCE", "VERSION_CONFLICT");
  /** Nodes up to 0.5.0 have only this sentence. It follows the code and the node's address, where no text of a user can be. */
  private static final Pattern RELEASED = Pattern.compile(
      "\\S+ \\S+ ([A-Z_]+):( its last height was \\d+(?:, the next block has \\d+)?\\. It may have been executed)?");

  /** @param error with one of {@link #CODES} */
  static Refusal of(BatonException error) {
    if (!error.code().equals("TRANSACTION_REJECTED")) return new Refusal(!error.code().equals("TRANSACTION_NETWORK"), false);
    if (error.details().get("refusal") instanceof String cause) return of(cause, Boolean.TRUE.equals(error.details().get("mayBeExecuted")));
    Matcher said = RELEASED.matcher(error.getMessage());
    return said.lookingAt() ? of(said.group(1), said.group(1).equals("EXPIRED") && said.group(2) != null) : new Refusal(false, false);
  }

  private static Refusal of(String cause, boolean mayBeExecuted) {
    return new Refusal(FINAL.contains(cause), mayBeExecuted);
  }
}
