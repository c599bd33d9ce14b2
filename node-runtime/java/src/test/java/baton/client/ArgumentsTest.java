package baton.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Keys, and what the library refuses before it asks a node. */
class ArgumentsTest {
  private static final KeyPair PAIR = KeyFiles.pairOf("Ed25519", new byte[32]);
  private static final Account ACCOUNT = Account.of(PAIR.getPublic());
  private static final Action PAY = Action.pay(ACCOUNT, 1, "c1/eur");

  private static SignedTransaction sign(Signer signer, long rules, String reference, Action... actions) {
    return SignedTransaction.sign(signer, "trade", Merkle.EMPTY, rules, "n", 1, References.with(List.of(actions), reference));
  }

  private static void refused(String why, Executable call) {
    String message = assertThrows(IllegalArgumentException.class, call, why).getMessage();
    assertTrue(message.contains(why), message);
  }

  @Test
  void aProviderThatIsNotInstalledSigns() throws Exception {
    var provider = new BouncyCastleProvider();
    KeyPair pair = KeyPairGenerator.getInstance("Ed25519", provider).generateKeyPair();
    assertEquals(64, sign(Signer.of(pair.getPrivate(), pair.getPublic(), provider), 3, "r", PAY).id().length());
    var mismatched = Signer.of(pair.getPrivate(), PAIR.getPublic(), provider);
    assertEquals("SIGNER_FAILED", assertThrows(BatonException.class, () -> sign(mismatched, 3, "r", PAY)).code());
  }

  @Test
  void keyFilesAreReadAndNeverQuoted(@TempDir Path folder) throws Exception {
    String secret = Bytes.base64(new byte[32]);
    String jwk = "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"d\":\"" + secret + "\",\"x\":\"" + ACCOUNT.publicKey() + "\"}";
    String pem = "-----BEGIN PRIVATE KEY-----\r\n" + Base64.getEncoder().encodeToString(PAIR.getPrivate().getEncoded()) + "\r\n-----END PRIVATE KEY-----\r\n";
    Path file = folder.resolve("key");
    for (String text : List.of(jwk, "\ufeff" + jwk, pem)) assertEquals(ACCOUNT, Signer.fromFile(Files.writeString(file, text)).account());
    for (String text : List.of("", secret, jwk.substring(0, 90), jwk.replace(ACCOUNT.publicKey(), secret), jwk.replace("Ed25519", "X25519"), pem.replace("PRIVATE", "PUBLIC"))) {
      var error = assertThrows(BatonException.class, () -> Signer.fromFile(Files.writeString(file, text)));
      assertEquals("IDENTITY_INVALID", error.code());
      assertFalse(error.getMessage().contains(secret));
    }
  }

  @Test
  void everyMistypedCharacterOfAnAccountIsFound() {
    String text = ACCOUNT.toString();
    assertEquals(ACCOUNT, Account.parse(text.toUpperCase(Locale.ROOT).replaceAll("....", "$0 ")));
    for (int at = 0; at < text.length(); at++) {
      String mistyped = text.substring(0, at) + (text.charAt(at) == 'q' ? 'p' : 'q') + text.substring(at + 1);
      String cut = text.substring(0, at);
      refused("not an account", () -> Account.parse(mistyped));
      refused("not an account", () -> Account.parse(cut));
    }
  }

  @Test
  void wrongValuesAreNotSigned() {
    Signer signer = Signer.of(PAIR);
    refused("amount", () -> sign(signer, 3, "r", Action.pay(ACCOUNT, 0, "c1/eur")));
    refused("amount", () -> sign(signer, 3, "r", Action.pay(ACCOUNT, 1L << 53, "c1/eur")));
    refused("asset", () -> sign(signer, 3, "r", Action.pay(ACCOUNT, 1, "eur")));
    refused("to", () -> sign(signer, 3, "r", Action.pay(null, 1, "c1/eur")));
    refused("surrogate", () -> sign(signer, 3, "r", Action.put("k", "\ud800")));
    refused("32 KiB", () -> sign(signer, 3, "r", Action.put("k", "é".repeat(20_000))));
    refused("bytes", () -> sign(signer, 3, "r", Collections.nCopies(3, Action.put("k", "v".repeat(30_000))).toArray(Action[]::new)));
    refused("actions", () -> sign(signer, 3, "r"));
    refused("arguments", () -> sign(signer, 4, "r", new Action.Call("register", Map.of("kilograms", 1.5))));
    refused("needs version 3", () -> sign(signer, 2, "r", PAY));
    refused("another one", () -> sign(signer, 3, "r", new Action.Pay(ACCOUNT, 1, "c1/eur", null, "other")));
    refused("Transfer", () -> sign(signer, 3, "r", new Action.Transfer(ACCOUNT, 1, 0)));
    for (String reference : List.of("", " r", "r\u00a0s", "r\u200b", "r\ufe0f", "e\u0301", "r\n", "r".repeat(141))) refused("reference", () -> sign(signer, 3, reference, PAY));
    for (String text : List.of("", "-1", "7:abc", "7:" + Merkle.EMPTY + ":c1/0")) refused("not a checkpoint", () -> Checkpoint.parse(text));
  }

  @Test
  void anActionOfLaterRulesDoesNotPassForAKnownOne() {
    for (byte[] action : List.of(Cbor.array("pay", ACCOUNT.bytes(), 1, "c1/eur", null, "r", "later"), Cbor.array("later"))) {
      assertThrows(NotProvenException.class, () -> ActionCodec.decode(Cbor.decode(action)));
    }
  }

  @Test
  void theCheckpointOfEveryValidBlockCanBeReadAgain() {
    var tokens = Collections.nCopies(Members.MOST, new Token("c".repeat(63), Cbor.LARGEST, Cbor.LARGEST));
    var checkpoint = new Checkpoint(new Header.Mark(7, tokens), Merkle.EMPTY, 3);
    assertEquals(checkpoint, Checkpoint.parse(checkpoint.toString()));
  }

  @Test
  void cborHasOneForm() {
    for (String hex : List.of("", "1800", "0000", "9f00ff", "f90000", "c000", "f7", "61ff", "a2616200616100", "a2616100616100", "1b0020000000000000", "5affffffff", "81".repeat(50_000))) {
      assertThrows(NotProvenException.class, () -> Cbor.decode(Bytes.fromHex(hex)), hex);
    }
  }
}
