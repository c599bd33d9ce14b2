package baton.client;

import static baton.client.ActionCodec.given;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records that only named readers can open. To write one, execute {@link Action#seal}. A reader is named by its account, or as {@code ACCOUNT/LABEL}.
 * Sealing and opening need the optional dependencies {@code com.nimbusds:nimbus-jose-jwt} and {@code com.google.crypto.tink:tink}.
 */
public final class SealedRecords {
  private static final Duration STATE_AGE = Duration.ofSeconds(60);
  /** So long a client seals for a key that it has proven, before it proves the key again. */
  private static final long KEPT_MS = 10_000;
  private static final int KEPT_MAX = 10_000;

  /** The text of a sealed value, and its readers as the writer has named them. */
  public record Opened(String text, List<String> readers) {}

  private record Kept(String key, long at) {}

  private final BatonClient client;
  private final String genesis;
  private final Map<String, Kept> kept = new ConcurrentHashMap<>();

  SealedRecords(BatonClient client, String genesis) {
    this.client = client;
    this.genesis = genesis;
  }

  /**
   * Publishes a reading key for the signer's account, in place of the one before. Does nothing if it is the present one.
   *
   * @param label null, or the label of a further reader of this account
   * @return the name of the reader, for its writers
   */
  public String publish(Signer signer, ReadingKey key, String label) {
    String reader = Envelope.readerNames(List.of(signer.account() + (label == null ? "" : "/" + label))).get(0);
    Query.Version before = recordOf(reader);
    if (before != null && key.publicKey().equals(keyIn(genesis, reader, before.version(), before.value()))) return reader;
    long version = before == null ? 0 : before.version();
    byte[] signature = SignedTransaction.signature(signer, statementOf(genesis, reader, version + 1, key.publicKey()));
    String value = "{\"key\":\"" + key.publicKey() + "\",\"signature\":\"" + Bytes.base64(signature) + "\"}";
    Receipt receipt = client.execute(signer, new Action.Put("reading-key/" + reader, value, version));
    // This client reads no older state afterwards, so it never seals for the key before.
    client.read(Query.record("reading-key/" + reader).minHeight(receipt.height()));
    kept.remove(reader);
    return reader;
  }

  /**
   * Opens a value from {@link Query#record}, a history or a block. Asks no node.
   *
   * @param key of the record
   * @param keys a reader's present key, and those that it has replaced
   * @throws SealException if it does not open
   */
  public Opened open(String key, String value, ReadingKey... keys) {
    Envelope envelope = envelopeOf(key, value);
    String content = envelope.open(genesis, key, List.of(keys));
    return new Opened(content.substring(content.indexOf('\n') + 1), envelope.readers());
  }

  /** Proves the present version of a record, and opens it. */
  public Optional<Opened> read(String key, ReadingKey... keys) {
    return client.read(Query.record(key)).value().map(record -> open(key, record.value(), keys));
  }

  /**
   * SE5: writes the same text as a new version, for the present keys of these readers. The digest stays, so everybody sees that the text is unchanged.
   *
   * @param writer of the record
   * @param keys of one of its readers so far
   */
  public Receipt reseal(Signer writer, String key, List<String> readers, ReadingKey... keys) {
    List<String> names = Envelope.readerNames(readers);
    Query.Version record = client.read(Query.record(key).maxAge(STATE_AGE)).value()
        .orElseThrow(() -> new NotFoundException("NOT_FOUND", "there is no record " + key, Map.of()));
    String content = envelopeOf(key, record.value()).open(genesis, key, List.of(keys));
    String value = Envelope.seal(genesis, key, content, names, names.stream().map(this::provenKeyOf).toList());
    return client.execute(writer, new Action.Put(key, value, record.version()));
  }

  private static Envelope envelopeOf(String key, String value) {
    requireLibraries();
    Envelope envelope = Envelope.in(value);
    if (envelope == null) throw new SealException("NOT_SEALED", "the value of " + key + " is not sealed");
    return envelope;
  }

  /** SE4: turns each seal into the put of a sealed value. @param reference may be null */
  List<Action> sealedIn(List<? extends Action> actions, Signer signer, String reference) {
    return actions.stream().map(action -> {
      if (action instanceof Action.Propose propose) return new Action.Propose(sealedIn(propose.actions(), signer, reference), propose.until());
      if (!(action instanceof Action.Seal seal)) return (Action) action;
      requireLibraries();
      List<String> readers = Envelope.readerNames(seal.readers());
      String key = ActionCodec.recordKey(seal.key());
      Bytes.utf8(given("text", seal.text()));
      String salt = reference == null ? Bytes.random(32) : repeatableSalt(signer, genesis, key, reference, seal.text());
      return new Action.Put(key, Envelope.seal(genesis, key, salt + "\n" + seal.text(), readers, readers.stream().map(this::keyOf).toList()), seal.ifVersion());
    }).toList();
  }

  /** The digest must be the same in a repeat, and still confirm no guessed text. An Ed25519 signature is the same each time, and only the writer can make it. */
  static String repeatableSalt(Signer signer, String genesis, String key, String reference, String text) {
    String said = String.join("\n", "baton-sealed-salt/1", genesis, Bytes.hash(Bytes.utf8(key)), Bytes.hash(Bytes.utf8(reference)), Bytes.hash(Bytes.utf8(text)));
    return Bytes.base64(Bytes.sha256(SignedTransaction.signature(signer, Bytes.utf8(said))));
  }

  private String keyOf(String reader) {
    Kept known = kept.get(reader);
    if (known != null && Node.now() - known.at < KEPT_MS) return known.key;
    if (kept.size() >= KEPT_MAX) kept.clear();
    long at = Node.now();
    String key = provenKeyOf(reader);
    kept.put(reader, new Kept(key, at));
    return key;
  }

  /** SE1. */
  private String provenKeyOf(String reader) {
    Query.Version record = recordOf(reader);
    if (record == null) throw new SealException("NO_KEY", reader + " has published no reading key");
    String key = keyIn(genesis, reader, record.version(), record.value());
    if (key == null) throw new SealException("INVALID_KEY", "the account of " + reader + " has not signed its published key");
    if (client.read(Query.guardian(accountOf(reader)).maxAge(STATE_AGE)).value().frozen()) {
      throw new SealException("FROZEN", "the account of " + reader + " is frozen, so a thief may have published its key");
    }
    return key;
  }

  /** Null if there is none. Another writer could keep the reader from replacing its key. */
  private Query.Version recordOf(String reader) {
    Query.Version record = client.read(Query.record("reading-key/" + reader).maxAge(STATE_AGE)).value().orElse(null);
    if (record == null || record.writers() != null && record.writers().parties().equals(List.of(accountOf(reader)))) return record;
    throw new SealException("NAME_TAKEN", "the record of the key of " + reader + " belongs to somebody else: publish the key with a new label");
  }

  /** Null unless the account has signed this key for this version, so an earlier key cannot be put back. */
  static String keyIn(String genesis, String reader, long version, String value) {
    try {
      Value said = Json.parse(Bytes.utf8(value));
      String key = Bytes.base64(said.get("key").bytes(32));
      boolean isSigned = Ed25519.verifies(accountOf(reader).bytes(), statementOf(genesis, reader, version, key), said.get("signature").bytes());
      return isSigned && ((Map<?, ?>) said.plain()).size() == 2 ? key : null;
    } catch (NotProvenException malformed) {
      return null;
    }
  }

  private static byte[] statementOf(String genesis, String reader, long version, String key) {
    return Bytes.utf8(String.join("\n", "baton-reading-key/1", genesis, reader, Long.toString(version), key));
  }

  private static Account accountOf(String reader) {
    return Account.parse(reader.split("/")[0]);
  }

  private static void requireLibraries() {
    try {
      for (String name : List.of("com.nimbusds.jose.JWEHeader", "com.google.crypto.tink.subtle.X25519")) Class.forName(name);
    } catch (ClassNotFoundException error) {
      throw new BatonException("CONFIG_INVALID", "sealed records need the dependencies com.nimbusds:nimbus-jose-jwt and com.google.crypto.tink:tink", error);
    }
  }
}
