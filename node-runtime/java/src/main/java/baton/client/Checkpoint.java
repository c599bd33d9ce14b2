package baton.client;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * How far a subscription has come. Store its text in the same database transaction as the work that you did for the block or event: then none is missed
 * or done twice, whenever the process ends. The text grows with the number of members, by up to 100 characters for each.
 */
public final class Checkpoint {
  private static final Pattern TEXT = Pattern.compile("(\\d{1,15})(?::([0-9a-f]{64}):((?:[a-z0-9-]{1,63}/\\d{1,16}/\\d{1,16},?){0,64})(?::([1-9]\\d{0,8}))?)?");

  /** With its tokens, by which a continuation shows whether it is given up (RC5). */
  final Header.Mark block;
  /** Null if only the height is known. */
  final String hash;
  /** How many events of the block are done, whatever their topic is. 0: the whole block is. */
  final int events;

  Checkpoint(Header.Mark block, String hash, int events) {
    this.block = block;
    this.hash = hash;
    this.events = events;
  }

  /** Before the first block. */
  public static Checkpoint start() {
    return after(0);
  }

  /** After the block of this height, such as that of a {@link Proven} answer. */
  public static Checkpoint after(long height) {
    ActionCodec.check(height >= 0 && height < 1e15, "height: must be a whole number from 0");
    return new Checkpoint(new Header.Mark(height, List.of()), null, 0);
  }

  /** Reads what {@link #toString()} has returned. */
  public static Checkpoint parse(String text) {
    var parts = TEXT.matcher(text);
    ActionCodec.check(parts.matches(), "not a checkpoint: " + text.substring(0, Math.min(text.length(), 100)));
    long height = Long.parseLong(parts.group(1));
    if (parts.group(2) == null) return after(height);
    List<Token> tokens = Arrays.stream(parts.group(3).split(",")).filter(one -> !one.isEmpty()).map(one -> one.split("/"))
        .map(one -> new Token(one[0], Long.parseLong(one[1]), Long.parseLong(one[2]))).toList();
    return new Checkpoint(new Header.Mark(height, tokens), parts.group(2), parts.group(4) == null ? 0 : Integer.parseInt(parts.group(4)));
  }

  /** The last block that is done whole. */
  public long height() {
    return events == 0 ? block.height() : block.height() - 1;
  }

  @Override
  public String toString() {
    if (hash == null) return Long.toString(block.height());
    String tokens = block.tokens().stream().map(one -> one.member() + "/" + one.generation() + "/" + one.epoch()).collect(Collectors.joining(","));
    return block.height() + ":" + hash + ":" + tokens + (events == 0 ? "" : ":" + events);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Checkpoint && toString().equals(other.toString());
  }

  @Override
  public int hashCode() {
    return toString().hashCode();
  }
}
