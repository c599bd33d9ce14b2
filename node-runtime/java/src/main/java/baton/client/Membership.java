package baton.client;

import java.util.List;

/**
 * The members at every height, verified from genesis.
 *
 * @param sets the oldest first
 * @param notices what they follow from. Store these for {@link BatonClient.Builder#notices}
 */
public record Membership(List<MemberSet> sets, List<String> notices) {
  /** The members from the height {@code from} on, after the change with this number. */
  public record MemberSet(int number, long from, List<String> voters, List<String> observers, List<String> former) {}
}
