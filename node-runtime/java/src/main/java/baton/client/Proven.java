package baton.client;

import java.time.Instant;

/**
 * An answer that was derived from entries of the state, which were verified from genesis.
 *
 * @param height the answer is true at this height. A later block may have changed it
 * @param time the date of the block that certifies that state
 * @param stale null, unless {@link Query#allowStale()} has let a node answer that cannot know the present state: then its reason, such as {@code cut-off}
 */
public record Proven<T>(T value, long height, Instant time, String stale) {}
