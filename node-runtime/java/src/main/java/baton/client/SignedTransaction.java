package baton.client;

import static baton.client.ActionCodec.check;

import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.List;

/** A transaction that is ready to submit. It executes once, however often and wherever it is submitted. */
public final class SignedTransaction {
  private static final int BYTES_MAX = 64 * 1024;
  private static final int SIGNATURE = 64;

  private final byte[] bytes;

  private SignedTransaction(byte[] bytes) {
    check(bytes.length > SIGNATURE && bytes.length <= BYTES_MAX, "a transaction has 65 to " + BYTES_MAX + " bytes, not " + bytes.length);
    this.bytes = bytes;
  }

  /** Takes what {@link #bytes()} has returned. */
  public static SignedTransaction of(byte[] bytes) {
    return new SignedTransaction(bytes.clone());
  }

  /** In the format that this version of the rules has for the actions. */
  static SignedTransaction sign(Signer signer, String network, String genesis, long rules, String nonce, long until, List<Action> actions) {
    Account sender = signer.account();
    List<?> encoded = ActionCodec.encodeAll(actions);
    Action first = actions.get(0);
    boolean isFormat1 = actions.stream().anyMatch(SignedTransaction::needsFormat1);
    check(!isFormat1 || actions.size() == 1, "a Transfer or Mint must be the only action, without a reference: use Pay or Issue");
    isFormat1 |= rules < 2 && actions.size() == 1 && (first instanceof Action.Put || first instanceof Action.ReplaceMinter);
    int since = actions.stream().mapToInt(action -> ActionCodec.encode(action).since).max().orElseThrow();
    check(isFormat1 || since <= rules, "the network has version " + rules + " of the ledger rules, and this transaction needs version " + since);
    byte[] signed = isFormat1
        ? Cbor.array("baton-tx/1", network, sender.bytes(), nonce, encoded.get(0))
        : Cbor.array("baton-tx/2", network, Bytes.fromHex(genesis), sender.bytes(), nonce, until, encoded);
    check(signed.length + SIGNATURE <= BYTES_MAX, "the transaction has " + signed.length + " bytes, and at most " + (BYTES_MAX - SIGNATURE) + " fit");
    return new SignedTransaction(Bytes.join(signed, signature(signer, signed)));
  }

  static byte[] signature(Signer signer, byte[] signed) {
    Account sender = signer.account();
    byte[] signature;
    try {
      signature = signer.sign(signed.clone());
    } catch (GeneralSecurityException | RuntimeException error) {
      throw new BatonException("SIGNER_FAILED", "the key of " + sender + " has not signed: " + error, error);
    }
    if (signature == null || !Ed25519.verifies(sender.bytes(), signed, signature)) {
      throw new BatonException("SIGNER_FAILED", "the signature is not by " + sender + ": give the public key of the key that signs", null);
    }
    return signature;
  }

  private static boolean needsFormat1(Action action) {
    return action instanceof Action.Transfer || action instanceof Action.Mint;
  }

  static byte[] signedPart(byte[] bytes) {
    return Arrays.copyOf(bytes, Math.max(0, bytes.length - SIGNATURE));
  }

  /** The id under which the ledger knows it. */
  public String id() {
    return Bytes.hash(signedPart(bytes));
  }

  /** The bytes to store, if the transaction must outlive this process. */
  public byte[] bytes() {
    return bytes.clone();
  }
}
