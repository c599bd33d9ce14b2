package baton.client;

import java.util.Set;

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

  /** @param error with one of {@link #CODES} */
  static Refusal of(BatonException error) {
    if (!error.code().equals("TRANSACTION_REJECTED")) return new Refusal(!error.code().equals("TRANSACTION_NETWORK"), false);
    boolean isFinal = error.details().get("refusal") instanceof String cause && FINAL.contains(cause);
    return new Refusal(isFinal, Boolean.TRUE.equals(error.details().get("mayBeExecuted")));
  }
}
