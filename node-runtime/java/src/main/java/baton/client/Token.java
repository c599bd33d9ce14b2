package baton.client;

/** One mastership of a member. Tokens never fall along a chain. */
record Token(String member, long generation, long epoch) implements Comparable<Token> {
  static Token of(Value json) {
    return new Token(json.get("cluster").id(), json.get("generation").count(), json.get("epoch").count());
  }

  /** Of two tokens of one member. */
  @Override
  public int compareTo(Token other) {
    return generation == other.generation ? Long.compare(epoch, other.epoch) : Long.compare(generation, other.generation);
  }
}
