package baton.client;

import java.util.Map;
import java.util.Optional;

/** The transaction of this call took no effect. Sending it again will not help. */
public final class RefusedException extends BatonException {
  private final transient Receipt receipt;

  RefusedException(Receipt receipt) {
    super(receipt.code(), receipt.why(), null);
    this.receipt = receipt;
  }

  RefusedException(String code, String message, Map<String, Object> details) {
    super(code, message, details, null);
    this.receipt = null;
  }

  /** The receipt, if the ledger has refused the transaction in a block. Empty if a node has refused it at once. */
  public Optional<Receipt> receipt() {
    return Optional.ofNullable(receipt);
  }
}
