package baton.client;

/**
 * The members have lost blocks and continued the chain from an earlier one, and the checkpoint is in a block that they rolled back. Undo what followed from
 * the blocks above {@link #keptHeight()}, and follow again from the height after it.
 */
public final class GivenUpException extends BatonException {
  private final long keptHeight;

  GivenUpException(long height, long keptHeight) {
    super("GIVEN_UP", "block " + height + " was rolled back: the members have continued the chain from block " + keptHeight, null);
    this.keptHeight = keptHeight;
  }

  /** The last block that is kept. */
  public long keptHeight() {
    return keptHeight;
  }
}
