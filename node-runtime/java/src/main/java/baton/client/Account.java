package baton.client;

import java.math.BigInteger;
import java.security.PublicKey;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Pattern;

/** An Ed25519 public key. People exchange it as {@code baton1…}, with a checksum (Bech32m). */
public final class Account implements Party {
  private static final String START = "baton1";
  private static final String LETTERS = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
  private static final Pattern WRITTEN = Pattern.compile("(?i)" + START + "[" + LETTERS + "]*");
  /** An account that was cut to 43 characters must not pass as a public key. */
  private static final Pattern CUT_SHORT = Pattern.compile("baton1[02-9ac-hj-np-z]*|BATON1[02-9AC-HJ-NP-Z]*");
  private static final int[] START_WORDS = {3, 3, 3, 3, 3, 0, 2, 1, 20, 15, 14};
  private static final int[] GENERATOR = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3};
  private static final int KEY_WORDS = 52;

  private final byte[] key;

  private Account(byte[] key) {
    this.key = key;
  }

  /**
   * Reads {@code baton1…}, in any case and also with spaces, or a public key in base64url.
   *
   * @throws IllegalArgumentException if a character is mistyped or missing
   */
  public static Account parse(String text) {
    byte[] key = text.length() == 43 && !CUT_SHORT.matcher(text).matches() ? Bytes.fromBase64(text) : null;
    if (key != null) return new Account(key);
    String compact = text.replace(" ", "");
    if (compact.length() != 64 || !WRITTEN.matcher(compact).matches()) {
      throw new IllegalArgumentException("not an account: it must begin with " + START + " and have 64 letters and digits");
    }
    compact = compact.toLowerCase(Locale.ROOT);
    BigInteger bits = BigInteger.ONE;
    for (int i = 0; i < KEY_WORDS; i++) bits = bits.shiftLeft(5).or(BigInteger.valueOf(LETTERS.indexOf(compact.charAt(START.length() + i))));
    var account = new Account(Arrays.copyOfRange(bits.shiftRight(4).toByteArray(), 1, 33));
    if (!account.toString().equals(compact)) throw new IllegalArgumentException("not an account: a character is mistyped");
    return account;
  }

  /** The account of the 32 bytes of a public key. */
  public static Account of(byte[] key) {
    if (key.length != 32) throw new IllegalArgumentException("a public key has 32 bytes, not " + key.length);
    return new Account(key.clone());
  }

  /** The account of an Ed25519 key of any provider. */
  public static Account of(PublicKey key) {
    byte[] encoded = key.getEncoded();
    int start = Ed25519.X509_START.length;
    if (encoded == null || encoded.length != start + 32 || !Arrays.equals(encoded, 0, start, Ed25519.X509_START, 0, start)) {
      throw new IllegalArgumentException("not an Ed25519 public key in X.509: " + key.getAlgorithm());
    }
    return new Account(Arrays.copyOfRange(encoded, start, start + 32));
  }

  /** The 32 bytes of the public key. */
  public byte[] bytes() {
    return key.clone();
  }

  /** The public key in base64url, as the HTTP API shows it. */
  public String publicKey() {
    return Bytes.base64(key);
  }

  /** The written form, {@code baton1…}. */
  @Override
  public String toString() {
    BigInteger bits = new BigInteger(1, key).shiftLeft(4);
    var text = new StringBuilder(START);
    int check = 1;
    for (int word : START_WORDS) check = checked(check, word);
    for (int i = KEY_WORDS - 1; i >= 0; i--) {
      int word = bits.shiftRight(5 * i).intValue() & 31;
      check = checked(check, word);
      text.append(LETTERS.charAt(word));
    }
    for (int i = 0; i < 6; i++) check = checked(check, 0);
    for (int i = 5; i >= 0; i--) text.append(LETTERS.charAt((check ^ 0x2bc830a3) >> 5 * i & 31));
    return text.toString();
  }

  private static int checked(int check, int word) {
    int next = (check & 0x1ffffff) << 5 ^ word;
    for (int i = 0; i < 5; i++) if ((check >> 25 + i & 1) == 1) next ^= GENERATOR[i];
    return next;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Account account && Arrays.equals(key, account.key);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(key);
  }
}
