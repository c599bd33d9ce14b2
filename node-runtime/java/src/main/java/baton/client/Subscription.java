package baton.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.BiConsumer;

/**
 * Blocks or events without an end, each once and in order. One thread iterates, as slowly as it likes, and waits at the end of the chain. Any thread may
 * {@link #close()} it, which ends the loop.
 *
 * <pre>{@code
 * try (Subscription<Block> blocks = client.follow(Checkpoint.parse(stored))) {
 *   for (Block block : blocks) book(block, blocks.checkpoint().toString());
 * }
 * }</pre>
 *
 * The iterator throws {@link UnavailableException} or {@link NotProvenException} when no node has served it for {@code retryFor}, {@link NotFoundException}
 * when no node keeps the next block, and {@link GivenUpException}. A chain that makes no blocks is no failure.
 */
public final class Subscription<T> implements Iterable<T>, AutoCloseable {
  interface Items<T> {
    /** Hands over the items of a block, each with the checkpoint after it. */
    void of(BlockFeed.Fed block, BiConsumer<T, Checkpoint> take);
  }

  private record Item<T>(T value, Checkpoint after) {}

  private final BlockFeed feed;
  private final Items<T> items;
  private final Deque<Item<T>> waiting = new ArrayDeque<>();
  private volatile Checkpoint checkpoint;
  private volatile boolean isClosed;

  Subscription(BlockFeed feed, Checkpoint from, Items<T> items) {
    this.feed = feed;
    this.items = items;
    checkpoint = from;
  }

  /** After the block or event that the iterator has returned last. While it waits for an event, the checkpoint passes the blocks that have none. */
  public Checkpoint checkpoint() {
    return checkpoint;
  }

  /** Goes on after {@link #checkpoint()}, also after an exception. */
  @Override
  public Iterator<T> iterator() {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        while (waiting.isEmpty() && !isClosed) {
          BlockFeed.Fed block = feed.next();
          if (block == null) return false;
          items.of(block, (value, after) -> waiting.add(new Item<>(value, after)));
          if (waiting.isEmpty()) checkpoint = block.after();
        }
        return !isClosed;
      }

      @Override
      public T next() {
        if (waiting.isEmpty() && !hasNext()) throw new NoSuchElementException("the subscription is closed");
        Item<T> item = waiting.remove();
        checkpoint = item.after;
        return item.value;
      }
    };
  }

  @Override
  public void close() {
    isClosed = true;
    feed.close();
  }
}
