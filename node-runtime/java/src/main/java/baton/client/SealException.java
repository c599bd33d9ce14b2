package baton.client;

/**
 * Nothing can be sealed for a reader, or a value does not open. The code is {@code NO_KEY}, {@code INVALID_KEY}, {@code NAME_TAKEN} or {@code FROZEN}
 * for a reader, and {@code NOT_SEALED}, {@code COPIED}, {@code NOT_A_READER} or {@code DAMAGED} for a value.
 */
public final class SealException extends BatonException {
  SealException(String code, String message) {
    super(code, message, null);
  }
}
