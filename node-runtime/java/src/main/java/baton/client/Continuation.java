package baton.client;

import static baton.client.NotProvenException.require;

import baton.client.Credential.Master;
import baton.client.Header.Mark;
import java.util.List;

/**
 * RC5: the members have lost blocks, and the chain continues after the block {@code kept}.
 *
 * @param first the block after it
 * @param signers the tokens that it names first, and under which it has votes
 */
record Continuation(String line, long kept, Header first, List<Token> signers) {
  /** Verifies nothing. */
  static Continuation read(String line, Value proof) {
    Header first = Header.read(proof.ofSize(2, 2).at(0));
    require(Bytes.hash(Cbor.array("baton-credentials/1", proof.at(1).plain())).equals(first.credentialsHash()), "the block names other tokens");
    List<Master> voted = Credential.listOf(proof.at(1)).stream().map(Credential::peek)
        .filter(named -> first.certificate().votes().stream().anyMatch(vote -> isAtLeast(vote.token(), named.token()))).toList();
    // A clean switch forgets no vote.
    List<Token> signers = voted.stream().anyMatch(Master::isRecovering) ? voted.stream().map(Master::token).toList() : List.of();
    return new Continuation(line, first.height() - 1, first, signers);
  }

  private static boolean isAtLeast(Token token, Token other) {
    return token.member().equals(other.member()) && token.compareTo(other) >= 0;
  }

  boolean givesUp(Mark block) {
    return block.height() > kept && block.tokens().stream().anyMatch(named ->
        signers.stream().anyMatch(signer -> isAtLeast(signer, named) && !signer.equals(named)));
  }

  Mark mark() {
    return new Mark(kept + 1, signers);
  }
}
