package baton.client;

import java.util.Map;

/** No node could serve the call in time, and the call has changed nothing. The code is that of the last attempt, such as {@code UNREACHABLE}. */
public final class UnavailableException extends BatonException {
  UnavailableException(String code, String message, Throwable cause) {
    super(code, message, cause);
  }

  UnavailableException(String code, String message, Map<String, Object> details) {
    super(code, message, details, null);
  }
}
