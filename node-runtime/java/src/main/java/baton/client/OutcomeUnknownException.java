package baton.client;

/**
 * The transaction may have taken effect, may still do so, or may never. Do not book it as failed. Repeat the call with the same reference, or submit
 * {@link #transaction()} again: either executes at most once.
 */
public final class OutcomeUnknownException extends BatonException {
  private final transient SignedTransaction transaction;

  OutcomeUnknownException(SignedTransaction transaction, BatonException cause) {
    super("OUTCOME_UNKNOWN", "transaction " + transaction.id() + " may or may not take effect. " + cause.getMessage(), cause);
    this.transaction = transaction;
  }

  /** What was sent. */
  public SignedTransaction transaction() {
    return transaction;
  }
}
