package baton.client;

/** Who can sign: a key, or a member, for which any of its agents signs. */
public sealed interface Party permits Account, Party.Member {
  /** A member of the network, such as {@code c1}. */
  record Member(String name) implements Party {
    public Member {
      if (!Value.NAME.matcher(name).matches()) throw new IllegalArgumentException("not the name of a member: " + name);
    }

    @Override
    public String toString() {
      return "member:" + name;
    }
  }
}
