package baton.client;

/** No node has proven its answer from genesis, or each has proven only a state that is too old. The code is {@code PROOF_INVALID}. */
public final class NotProvenException extends BatonException {
  final String why;

  NotProvenException(String why) {
    super("PROOF_INVALID", "the answer is not proven: " + why, null);
    this.why = why;
  }

  static void require(boolean holds, String otherwise) {
    if (!holds) throw new NotProvenException(otherwise);
  }
}
