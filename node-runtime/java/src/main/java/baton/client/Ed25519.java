package baton.client;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Set;

/** ID6: accepts exactly the signatures that the nodes accept. */
final class Ed25519 {
  /** It verifies without the cofactor, as the rule demands. Other providers, which a program may have put first, do not. */
  static final String PROVIDER = "SunEC";
  /** What comes before the 32 bytes of a public key in X.509. */
  static final byte[] X509_START = Bytes.fromHex("302a300506032b6570032100");

  private static final BigInteger P = BigInteger.TWO.pow(255).subtract(BigInteger.valueOf(19));
  private static final BigInteger L = BigInteger.TWO.pow(252).add(new BigInteger("27742317777372353535851937790883648493"));
  private static final BigInteger ORDER_8_Y = new BigInteger("05fc536d880238b13933c6d305acdfd5f098eff289f4c345b027b2c28f95e826", 16);
  private static final Set<BigInteger> SMALL_ORDER_Y =
      Set.of(BigInteger.ZERO, BigInteger.ONE, P.subtract(BigInteger.ONE), ORDER_8_Y, P.subtract(ORDER_8_Y));

  private Ed25519() {}

  static boolean verifies(byte[] key, byte[] message, byte[] signature) {
    if (key.length != 32 || signature.length != 64) return false;
    if (!isAllowedPoint(key) || !isAllowedPoint(signature) || littleEndian(signature, 32).compareTo(L) >= 0) return false;
    try {
      var verifier = Signature.getInstance("Ed25519", PROVIDER);
      verifier.initVerify(KeyFactory.getInstance("Ed25519", PROVIDER).generatePublic(new X509EncodedKeySpec(Bytes.join(X509_START, key))));
      verifier.update(message);
      return verifier.verify(signature);
    } catch (InvalidKeyException | InvalidKeySpecException | SignatureException notOnTheCurve) {
      return false;
    } catch (GeneralSecurityException error) {
      throw lacksProvider(error);
    }
  }

  /** In its one encoding, and not of small order. */
  private static boolean isAllowedPoint(byte[] bytes) {
    BigInteger y = littleEndian(bytes, 0).clearBit(255);
    return y.compareTo(P) < 0 && !SMALL_ORDER_Y.contains(y);
  }

  private static BigInteger littleEndian(byte[] bytes, int from) {
    byte[] part = Arrays.copyOfRange(bytes, from, from + 32);
    byte[] reversed = new byte[32];
    for (int i = 0; i < 32; i++) reversed[i] = part[31 - i];
    return new BigInteger(1, reversed);
  }

  static void checkProvider() {
    try {
      Signature.getInstance("Ed25519", PROVIDER);
    } catch (GeneralSecurityException error) {
      throw lacksProvider(error);
    }
  }

  static IllegalStateException lacksProvider(Exception cause) {
    return new IllegalStateException("this Java runtime has no Ed25519 in the provider " + PROVIDER
        + ", so it can verify nothing: turn off its FIPS mode, list the provider in java.security, or give jlink the module jdk.crypto.ec", cause);
  }
}
