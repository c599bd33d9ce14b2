package baton.client;

import java.util.Map;

/** A failure with a code. The subclasses are the cases that a program tells apart; this class itself means that the configuration must change. */
public class BatonException extends RuntimeException {
  private final String code;
  private final transient Map<String, Object> details;

  BatonException(String code, String message, Throwable cause) {
    this(code, message, Map.of(), cause);
  }

  BatonException(String code, String message, Map<String, Object> details, Throwable cause) {
    super(code + ": " + message, cause);
    this.code = code;
    this.details = details;
  }

  /** A code of the manual's pages on errors and on the ledger, such as {@code UNAUTHENTICATED} or {@code INSUFFICIENT_BALANCE}. */
  public String code() {
    return code;
  }

  /** What the node has added to its error, as plain data. */
  public Map<String, Object> details() {
    return details == null ? Map.of() : details;
  }
}
