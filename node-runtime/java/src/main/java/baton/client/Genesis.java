package baton.client;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;

/** The genesis document of a network: the one thing that a client trusts. Get it from your own organization, not from a node. */
public final class Genesis {
  private static final int KNOWN_RULES = 4;

  final Value document;
  final long rules;
  final Members founders;
  /** The shortest of the founders. */
  final long suspectAfterMs;
  private final String network;
  private final String hash;

  Genesis(Value document) {
    if (!"baton-genesis/1".equals(document.get("format").plain())) throw Value.malformed("its format is not baton-genesis/1");
    this.document = document;
    network = document.get("network").id();
    rules = document.get("rules").isNull() ? 1 : document.get("rules").count();
    if (rules > KNOWN_RULES) throw new NotProvenException("version " + rules + " of the rules needs a newer library");
    hash = Bytes.hash(Cbor.encode(document.plain()));
    founders = Members.founding(document, hash);
    suspectAfterMs = Collections.min(document.get("clusters").list(Members.MOST, one -> one.get("policy").get("suspectAfterMs").count()));
  }

  /**
   * Reads {@code genesis.json}.
   *
   * @throws BatonException {@code GENESIS_INVALID}
   */
  public static Genesis read(Path file) throws IOException {
    return of(KeyFiles.read(file));
  }

  /**
   * Reads the text of {@code genesis.json}.
   *
   * @throws BatonException {@code GENESIS_INVALID}
   */
  public static Genesis parse(String json) {
    return of(Bytes.utf8(json));
  }

  private static Genesis of(byte[] json) {
    try {
      return new Genesis(Json.parse(json));
    } catch (NotProvenException | IllegalArgumentException error) {
      String why = error instanceof NotProvenException refusal ? refusal.why : error.getMessage();
      throw new BatonException("GENESIS_INVALID", "this is no genesis document: " + why, null);
    }
  }

  /** The name of the network. */
  public String network() {
    return network;
  }

  /** Identifies the network. Compare it with the hash that the founders have published. */
  public String hash() {
    return hash;
  }

  /** ID10: whether votes and statements must name the hash. */
  boolean isBound() {
    return rules >= 4;
  }
}
