package baton.client;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Signature;
import java.util.Objects;

/**
 * A key that signs transactions. Implement it for a key that no provider reaches, such as one behind a signing service. The client verifies each
 * signature before it sends it, and may call a signer from several threads at once.
 */
public interface Signer {
  /** The public key. */
  Account account();

  /** The 64 bytes of the Ed25519 signature (RFC 8032, without a hash before it and without a context). */
  byte[] sign(byte[] message) throws GeneralSecurityException;

  /**
   * Reads a JWK, as {@code baton key create} writes it, or PKCS#8 in PEM.
   *
   * @throws BatonException {@code IDENTITY_INVALID} if the file has no Ed25519 private key
   */
  static Signer fromFile(Path file) throws IOException {
    return of(KeyFiles.pairIn(file, "Ed25519", "baton key create"));
  }

  /** Signs with the first installed provider that takes the private key. */
  static Signer of(KeyPair pair) {
    return of(pair.getPrivate(), pair.getPublic(), null);
  }

  /**
   * Signs with a provider that has the algorithm {@code Ed25519}, such as that of an HSM. The private key is never read.
   *
   * @param provider need not be installed. Null: the first installed one that takes the key
   */
  static Signer of(PrivateKey key, PublicKey publicKey, Provider provider) {
    Objects.requireNonNull(key, "key");
    Account account = Account.of(publicKey);
    return new Signer() {
      @Override
      public Account account() {
        return account;
      }

      @Override
      public byte[] sign(byte[] message) throws GeneralSecurityException {
        Signature signature = provider == null ? Signature.getInstance("Ed25519") : Signature.getInstance("Ed25519", provider);
        signature.initSign(key);
        signature.update(message);
        return signature.sign();
      }
    };
  }
}
