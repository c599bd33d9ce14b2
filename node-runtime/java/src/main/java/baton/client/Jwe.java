package baton.client;

import com.nimbusds.jose.EncryptionMethod;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWEAlgorithm;
import com.nimbusds.jose.JWECryptoParts;
import com.nimbusds.jose.JWEHeader;
import com.nimbusds.jose.crypto.X25519Decrypter;
import com.nimbusds.jose.crypto.X25519Encrypter;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.OctetKeyPair;
import com.nimbusds.jose.util.Base64URL;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.crypto.spec.SecretKeySpec;

/** The cryptography of sealed records. Only this class needs the optional dependencies. */
final class Jwe {
  private Jwe() {}

  /** The fields {@code recipients}, {@code iv}, {@code ciphertext} and {@code tag}. */
  static Map<String, Object> encrypt(byte[] plaintext, byte[] authenticated, List<String> keys) {
    byte[] contentKey = Bytes.fromBase64(Bytes.random(32));
    var header = new JWEHeader(JWEAlgorithm.ECDH_ES_A256KW, EncryptionMethod.A256GCM);
    var recipients = new ArrayList<>();
    JWECryptoParts first = null;
    for (String key : keys) {
      try {
        var encrypter = new X25519Encrypter(new OctetKeyPair.Builder(Curve.X25519, new Base64URL(key)).build(), new SecretKeySpec(contentKey, "AES"));
        // Of the later recipients, only the wrapped content key is used.
        JWECryptoParts parts = encrypter.encrypt(header, first == null ? plaintext : new byte[0], authenticated);
        if (first == null) first = parts;
        var own = Map.of("kid", key, "epk", parts.getHeader().getEphemeralPublicKey().toJSONObject());
        recipients.add(Map.of("header", own, "encrypted_key", parts.getEncryptedKey().toString()));
      } catch (JOSEException error) {
        throw new SealException("INVALID_KEY", "nothing can be sealed for the key " + key + ": " + error.getMessage());
      }
    }
    return Map.of("recipients", recipients, "iv", first.getInitializationVector().toString(), "ciphertext", first.getCipherText().toString(),
        "tag", first.getAuthenticationTag().toString());
  }

  /** Null if it does not decrypt. */
  static byte[] decrypt(Value jwe, Value header, Value recipient, byte[] authenticated, ReadingKey key) {
    var joined = new HashMap<String, Object>();
    for (Value part : List.of(header, recipient.get("header"))) {
      for (var field : ((Map<?, ?>) part.plain()).entrySet()) if (joined.put((String) field.getKey(), field.getValue()) != null) return null;
    }
    // RFC 7516 allows these only where they are protected, and there the format has no room for them.
    if (joined.containsKey("zip") || joined.containsKey("crit")) return null;
    try {
      var own = new OctetKeyPair.Builder(Curve.X25519, new Base64URL(key.publicKey())).d(Base64URL.encode(key.secret)).build();
      return new X25519Decrypter(own).decrypt(
          JWEHeader.parse(joined), part(recipient, "encrypted_key"), part(jwe, "iv"), part(jwe, "ciphertext"), part(jwe, "tag"), authenticated);
    } catch (JOSEException | ParseException | RuntimeException damaged) {
      return null;
    }
  }

  private static Base64URL part(Value of, String field) {
    return new Base64URL(of.get(field).text());
  }
}
