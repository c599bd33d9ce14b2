package baton.client;

import java.util.Map;

/**
 * No node that has answered has the transaction or block. That is their word, and no proof. With the code {@code NOT_HERE}, it may exist in blocks
 * that these nodes do not keep. Also thrown for the balance of an asset that does not exist.
 */
public final class NotFoundException extends BatonException {
  NotFoundException(String code, String message, Map<String, Object> details) {
    super(code, message, details, null);
  }
}
