package baton.client;

import static baton.client.NotProvenException.require;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Collection;
import java.util.Map;

/** A compact JWS of an owner, the authority or a node. Reading one verifies nothing. */
record Statement(String type, Value header, Value payload, byte[] signed, byte[] signature) {
  private static final int CHARACTERS_MAX = 32 * 1024;

  static Statement read(String jws) {
    String[] parts = jws.split("\\.", 4);
    require(jws.length() <= CHARACTERS_MAX && parts.length == 3, "a statement is no compact JWS");
    Value header = Json.parse(part(parts[0]));
    boolean hasExtension = header.plain() instanceof Map<?, ?> fields && fields.containsKey("crit");
    require("Ed25519".equals(header.get("alg").plain()) && !hasExtension, "a statement is not signed with plain Ed25519");
    byte[] signed = (parts[0] + "." + parts[1]).getBytes(US_ASCII);
    return new Statement(header.get("typ").text(), header, Json.parse(part(parts[1])), signed, part(parts[2]));
  }

  static Statement read(String kind, String jws) {
    Statement statement = read(jws);
    require(statement.is(kind), "a statement is no " + kind);
    return statement;
  }

  private static byte[] part(String text) {
    return new Value(text, true, "a part of a statement").bytes();
  }

  boolean is(String kind) {
    return type.equals("baton-" + kind + "+jws");
  }

  Value get(String field) {
    return payload.get(field);
  }

  String member() {
    return get("cluster").id();
  }

  Statement withSignature(byte[] other) {
    return new Statement(type, header, payload, signed, other);
  }

  boolean isSignedBy(Account key) {
    return Ed25519.verifies(key.bytes(), signed, signature);
  }

  Account signerAmong(Collection<Account> keys) {
    return keys.stream().filter(this::isSignedBy).findFirst().orElseThrow(() -> new NotProvenException(type + " is not signed by a key that may sign it"));
  }

  /** ID10. The first certificates are signed before there is a genesis. */
  Statement boundTo(Genesis genesis) {
    require(genesis.network().equals(get("network").plain()), type + " is for another network");
    boolean mayLack = !genesis.isBound() || is("certificate");
    require(header.get("genesis").plain() instanceof String named ? named.equals(genesis.hash()) : mayLack, type + " is not for this genesis");
    return this;
  }
}
