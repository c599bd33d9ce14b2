package baton.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** SE2, SE3: the value of a sealed record, a JWE in general JSON serialization. What everybody sees of it needs no library for JWE. */
record Envelope(Value jwe, Value header, String digest, List<String> readers) {
  static final int READERS_MAX = 64;
  private static final Map<String, String> FIXED = Map.of("typ", "baton-sealed/1", "alg", "ECDH-ES+A256KW", "enc", "A256GCM");
  private static final Pattern BASE64 = Pattern.compile("[\\w-]+");
  private static final Pattern CONTENT = Pattern.compile("[\\w-]{43}\n.*", Pattern.DOTALL);
  private static final Pattern LABEL = Pattern.compile("[a-z0-9-]{1,32}");

  /** Null if the value is not sealed. */
  static Envelope in(String value) {
    if (!value.contains("\"recipients\"")) return null;
    try {
      Value jwe = with(compactIn(value), Set.of("protected", "aad", "iv", "ciphertext", "tag", "recipients"));
      for (String field : List.of("aad", "iv", "ciphertext", "tag")) jwe.get(field).matching(BASE64);
      for (Value one : recipientsIn(jwe)) {
        with(one, Set.of("header", "encrypted_key")).get("encrypted_key").matching(BASE64);
        one.get("header").get("kid").text();
      }
      Value header = with(compactIn(Bytes.fromUtf8(jwe.get("protected").bytes())), Set.of("typ", "alg", "enc", "digest", "readers", "epk"));
      boolean isOurs = FIXED.keySet().stream().allMatch(field -> FIXED.get(field).equals(header.get(field).plain()));
      if (!isOurs || jwe.get("iv").text().length() != 16 || jwe.get("tag").text().length() != 22) return null;
      return new Envelope(jwe, header, header.get("digest").hash(), readerNames(header.get("readers").list(READERS_MAX, Value::text)));
    } catch (NotProvenException | IllegalArgumentException notSealed) {
      return null;
    }
  }

  private static List<Value> recipientsIn(Value jwe) {
    return jwe.get("recipients").ofSize(1, READERS_MAX).list(READERS_MAX, one -> one);
  }

  private static Value with(Value object, Set<String> allowed) {
    NotProvenException.require(object.plain() instanceof Map<?, ?> fields && allowed.containsAll(fields.keySet()), "it has a further field");
    return object;
  }

  /** A name that occurs twice could give two parsers two digests. It does not survive being written again. */
  private static Value compactIn(String text) {
    Value json = Json.parse(Bytes.utf8(text));
    NotProvenException.require(compact(json.plain()).equals(text), "it is not compact JSON");
    return json;
  }

  /** For texts that need no escape. */
  static String compact(Object plain) {
    if (plain instanceof String text) return '"' + text + '"';
    if (plain instanceof List<?> list) return list.stream().map(Envelope::compact).collect(Collectors.joining(",", "[", "]"));
    if (!(plain instanceof Map<?, ?> map)) return String.valueOf(plain);
    return map.entrySet().stream().map(one -> compact(one.getKey()) + ":" + compact(one.getValue())).collect(Collectors.joining(",", "{", "}"));
  }

  /** {@code ACCOUNT} or {@code ACCOUNT/LABEL}, with the account in its written form, and each once. */
  static List<String> readerNames(List<String> given) {
    ActionCodec.check(!given.isEmpty() && given.size() <= READERS_MAX, "readers: must be 1 to " + READERS_MAX);
    return given.stream().map(name -> {
      String[] parts = name.split("/", 2);
      ActionCodec.check(parts.length == 1 || LABEL.matcher(parts[1]).matches(), "readers: a label must have 1 to 32 of a-z, 0-9 and -");
      return Account.parse(parts[0]) + name.substring(parts[0].length());
    }).distinct().toList();
  }

  /** @param content the salt, a line feed, and the text @param keys of each reader, in their order */
  static String seal(String genesis, String key, String content, List<String> readers, List<String> keys) {
    var header = new LinkedHashMap<String, Object>(FIXED);
    header.put("digest", digestOf(aadOf(genesis, key), content));
    header.put("readers", readers);
    var jwe = new LinkedHashMap<String, Object>(Map.of("protected", Bytes.base64(Bytes.utf8(compact(header))), "aad", aadOf(genesis, key)));
    jwe.putAll(Jwe.encrypt(Bytes.utf8(content), authenticated(jwe.get("protected"), jwe.get("aad")), keys));
    String value = compact(jwe);
    ActionCodec.check(value.length() <= 32 * 1024, "text: sealed for these readers it has " + value.length() + " bytes, and a record has room for 32 KiB");
    return value;
  }

  /** The salt, a line feed, and the text. */
  String open(String genesis, String key, List<ReadingKey> keys) {
    String aad = aadOf(genesis, key);
    if (!aad.equals(jwe.get("aad").plain())) throw new SealException("COPIED", "the value of " + key + " was sealed for another record or network");
    var failure = new SealException("NOT_A_READER", "the record " + key + " is sealed for other keys, of " + readers);
    for (ReadingKey own : keys) {
      Value recipient = recipientsIn(jwe).stream().filter(one -> one.get("header").get("kid").text().equals(own.publicKey())).findFirst().orElse(null);
      if (recipient == null) continue;
      byte[] bytes = Jwe.decrypt(jwe, header, recipient, authenticated(jwe.get("protected").plain(), aad), own);
      String content = bytes == null ? "" : new String(bytes, UTF_8);
      // AES-GCM does not commit to its key: one ciphertext can open to two texts under two keys. The digest names one text.
      if (CONTENT.matcher(content).matches() && Arrays.equals(Bytes.utf8(content), bytes) && digest.equals(digestOf(aad, content))) return content;
      failure = new SealException("DAMAGED", "the writer of " + key + " has not sealed for this key the text that its digest names");
    }
    throw failure;
  }

  /** SE4: a sealed value differs each time. This stands for it where a repeat is compared. */
  String repeatable() {
    return "sealed " + digest + " " + readers.stream().sorted().collect(Collectors.joining(" "));
  }

  private static byte[] authenticated(Object header, Object aad) {
    return (header + "." + aad).getBytes(US_ASCII);
  }

  private static String aadOf(String genesis, String key) {
    return Bytes.base64(Bytes.utf8(genesis + "/" + key));
  }

  private static String digestOf(String aad, String content) {
    return Bytes.hash(Bytes.utf8(aad + "." + content));
  }
}
