package baton.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.interfaces.EdECPrivateKey;
import java.security.interfaces.XECPrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.NamedParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Reads the files of keys and certificates that Baton's commands use. */
final class KeyFiles {
  private static final int BYTES_MAX = 4 * 1024 * 1024;
  private static final Pattern PKCS8 = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]*)-----END PRIVATE KEY-----");

  private KeyFiles() {}

  static byte[] read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(BYTES_MAX + 1);
      if (bytes.length > BYTES_MAX) throw new IOException(file + " has more than " + BYTES_MAX + " bytes");
      return bytes;
    }
  }

  /** @param curve Ed25519 or X25519 @param command makes such a key */
  static KeyPair pairIn(Path file, String curve, String command) throws IOException {
    Ed25519.checkProvider();
    byte[] bytes = read(file);
    try {
      if (new String(bytes, ISO_8859_1).contains("-----BEGIN")) {
        PrivateKey key = KeyFactory.getInstance(curve, Ed25519.PROVIDER).generatePrivate(pkcs8(bytes));
        return pairOf(curve, (key instanceof EdECPrivateKey signing ? signing.getBytes() : ((XECPrivateKey) key).getScalar()).orElseThrow());
      }
      Value jwk = Json.parse(bytes);
      if (!curve.equals(jwk.get("crv").plain())) throw new InvalidKeySpecException("it is of another kind, or has a passphrase");
      KeyPair pair = pairOf(curve, jwk.get("d").bytes(32));
      if (!Bytes.hex(pair.getPublic().getEncoded()).endsWith(Bytes.hex(jwk.get("x").bytes(32)))) throw new InvalidKeySpecException("x is not the public key of d");
      return pair;
    } catch (GeneralSecurityException | NotProvenException error) {
      String why = error instanceof NotProvenException refusal ? refusal.why : error.getMessage();
      throw new BatonException("IDENTITY_INVALID", file + " is not a private " + curve + " key: " + why + ". Make one with `" + command + "`", null);
    }
  }

  /** The JDK derives a public key only while it generates a pair, so the secret takes the place of its random bytes. */
  static KeyPair pairOf(String curve, byte[] secret) {
    try {
      var generator = KeyPairGenerator.getInstance(curve, Ed25519.PROVIDER);
      generator.initialize(new NamedParameterSpec(curve), new SecureRandom() {
        @Override
        public void nextBytes(byte[] bytes) {
          System.arraycopy(secret, 0, bytes, 0, bytes.length);
        }
      });
      return generator.generateKeyPair();
    } catch (GeneralSecurityException error) {
      throw Ed25519.lacksProvider(error);
    }
  }

  /** Each file may be null. */
  static SSLContext tls(Path authority, Path certificate, Path key) throws IOException {
    try {
      KeyStore trusted = authority == null ? null : emptyStore();
      if (authority != null) for (Certificate one : certificates(authority)) trusted.setCertificateEntry("ca" + trusted.size(), one);
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      KeyStore own = emptyStore();
      char[] password = "in memory".toCharArray();
      if (certificate != null) {
        Certificate[] chain = certificates(certificate).toArray(Certificate[]::new);
        PrivateKey secret = KeyFactory.getInstance(chain[0].getPublicKey().getAlgorithm()).generatePrivate(pkcs8(read(key)));
        own.setKeyEntry("client", secret, password, chain);
      }
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(own, password);
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException error) {
      throw new BatonException("CONFIG_INVALID", "the files for TLS cannot be used: " + error.getMessage(), error);
    }
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  private static List<Certificate> certificates(Path file) throws GeneralSecurityException, IOException {
    List<Certificate> all = List.copyOf(CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(read(file))));
    if (all.isEmpty()) throw new CertificateException(file + " has no certificate");
    return all;
  }

  private static PKCS8EncodedKeySpec pkcs8(byte[] pem) throws InvalidKeySpecException {
    var found = PKCS8.matcher(new String(pem, ISO_8859_1));
    try {
      if (found.find()) return new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(found.group(1)));
    } catch (IllegalArgumentException error) {
      throw new InvalidKeySpecException("the key is not base64");
    }
    throw new InvalidKeySpecException("the key must be PKCS#8 without a passphrase (BEGIN PRIVATE KEY)");
  }
}
