package baton.client;

import java.util.List;

/** Who may write a record, or recover it: at least {@code threshold} of the parties, together. */
public record Writers(List<Party> parties, int threshold) {
  public Writers {
    parties = List.copyOf(parties);
    if (parties.size() > 64 || parties.stream().distinct().count() < parties.size()) {
      throw new IllegalArgumentException("parties: must be at most 64, and all different");
    }
    if (threshold < 1 || threshold > parties.size()) throw new IllegalArgumentException("threshold: must be from 1 to the number of parties");
  }

  /** All of these parties together. */
  public static Writers allOf(Party... parties) {
    return new Writers(List.of(parties), parties.length);
  }

  /** Any one of these parties. */
  public static Writers anyOf(Party... parties) {
    return new Writers(List.of(parties), 1);
  }
}
