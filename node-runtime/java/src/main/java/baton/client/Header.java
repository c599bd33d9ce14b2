package baton.client;

import java.util.List;

/** The header of a block, with what should prove that it was decided. Reading it verifies nothing: {@link Trust#verify} does. */
record Header(
    String hash, String network, long height, String previous, long time, String proposer, String transactionsRoot, String credentialsHash,
    String tokensHash, String result, Certificate certificate, List<Credential> credentials) {

  record Vote(Token token, byte[] signature) {}

  /** @param late for votes under higher tokens than those of the header */
  record Certificate(long height, long round, String block, List<Vote> votes, List<Credential> late) {}

  /** Says of which chain a block is. */
  record Mark(long height, List<Token> tokens) {}

  /** An object in JSON, three items in CBOR. */
  static Header read(Value said) {
    boolean isJson = said.isJson();
    byte[] bytes = (isJson ? said.get("header") : said.ofSize(3, 3).at(0)).bytes();
    Value header = Cbor.decode(bytes).tagged("baton-block/1", 11);
    Value commit = Cbor.decode((isJson ? said.get("certificate") : said.at(1)).bytes()).tagged("baton-commit/1", 6);
    List<Vote> votes = commit.at(4).list(Members.MOST, vote ->
        new Vote(new Token(vote.ofSize(4, 4).at(0).id(), vote.at(1).count(), vote.at(2).count()), vote.at(3).bytes(64)));
    return new Header(
        Bytes.hash(bytes), header.at(1).id(), header.at(2).count(), header.at(3).hash(), header.at(4).count(), header.at(5).id(),
        header.at(6).hash(), header.at(7).hash(), header.at(8).hash(), header.at(9).hash(),
        new Certificate(commit.at(1).count(), commit.at(2).count(), commit.at(3).hash(), votes, Credential.listOf(commit.at(5))),
        Credential.listOf(isJson ? said.get("credentials") : said.at(2)));
  }

  Mark mark() {
    return new Mark(height, credentials.stream().map(one -> one.peek().token()).toList());
  }

  boolean isEmpty() {
    return transactionsRoot.equals(Merkle.EMPTY);
  }
}
