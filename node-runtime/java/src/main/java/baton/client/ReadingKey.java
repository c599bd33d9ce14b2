package baton.client;

import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.interfaces.XECPrivateKey;
import java.util.Arrays;

/** The X25519 key with which a reader opens sealed records. It signs nothing. */
public final class ReadingKey {
  final byte[] secret;
  private final String publicKey;

  ReadingKey(KeyPair pair) {
    byte[] encoded = pair.getPublic().getEncoded();
    secret = ((XECPrivateKey) pair.getPrivate()).getScalar().orElseThrow();
    publicKey = Bytes.base64(Arrays.copyOfRange(encoded, encoded.length - 32, encoded.length));
  }

  /**
   * Reads a JWK, as {@code baton reader create} writes it, or PKCS#8 in PEM.
   *
   * @throws BatonException {@code IDENTITY_INVALID} if the file has no X25519 private key
   */
  public static ReadingKey fromFile(Path file) throws IOException {
    return new ReadingKey(KeyFiles.pairIn(file, "X25519", "baton reader create"));
  }

  /** In base64url. */
  public String publicKey() {
    return publicKey;
  }
}
