package baton.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The vectors of the manual's pages on proofs and on signing. */
class VectorsTest {
  private static final Path DOCS = Path.of("../../shared/formats");
  private static Value vectors;

  @BeforeAll
  static void read() throws IOException {
    String text = Files.readString(DOCS.resolve("proof-vectors.json"));
    Value texts = Json.parse(Bytes.utf8(text)).get("texts");
    vectors = Json.parse(Bytes.utf8(Pattern.compile("\"@(\\d+)\"").matcher(text).replaceAll(at -> Shown.json(texts.at(Integer.parseInt(at.group(1))).text()))));
    // It verifies with the cofactor, which must not change what the library accepts.
    Security.insertProviderAt(new BouncyCastleProvider(), 1);
  }

  @AfterAll
  static void restore() {
    Security.removeProvider(BouncyCastleProvider.PROVIDER_NAME);
  }

  @TestFactory
  List<DynamicTest> signatures() {
    return vectors.get("signatures").list(1_000, one -> dynamicTest("[ID6] " + one.get("name").text(), () ->
        assertEquals(one.get("valid").flag(), Ed25519.verifies(hex(one, "key"), hex(one, "message"), hex(one, "signature")), one.get("name").text())));
  }

  @TestFactory
  List<DynamicTest> proofs() {
    return vectors.get("cases").list(1_000, one -> dynamicTest("[API21] " + one.get("name").text(), () -> {
      if (one.get("proves").isNull()) assertThrows(NotProvenException.class, () -> proven(one), one.get("name").text());
      else assertEquals(Shown.plain(one.get("proves").plain()), Shown.plain(proven(one)), one.get("name").text());
    }));
  }

  @Test
  @DisplayName("[API31] false notices end the work for their series, and the changes behind them are not taken")
  void falseNotices() {
    Value vector = vectors.get("cases").list(1_000, one -> one).stream()
        .filter(one -> !one.get("proves").isNull() && one.get("notices").list(100, Value::text).stream().anyMatch(Trust::isOfChain)).findFirst().orElseThrow();
    var trust = new Trust(Genesis.parse(Shown.json(vectors.get("networks").get(vector.get("network").text()).get("genesis").plain())));
    List<String> truth = vector.get("notices").list(100, Value::text);
    List<String> said = Stream.concat(IntStream.range(0, 33).mapToObj(at -> "false " + at), truth.stream()).toList();
    long now = System.currentTimeMillis();
    assertEquals(List.of(), trust.with(said, now, 32).lines());
    assertEquals(trust.with(truth, now).lines(), trust.with(said, now, 33 + truth.size()).lines());
  }

  private static Object proven(Value vector) {
    Value network = vectors.get("networks").get(vector.get("network").text());
    Genesis genesis = Genesis.parse(Shown.json(network.get("genesis").plain()));
    assertEquals(network.get("hash").text(), genesis.hash());
    Trust trust = new Trust(genesis).with(vector.get("notices").list(100, Value::text), System.currentTimeMillis());
    var source = new Prover.Source() {
      @Override
      public Value get(String path) {
        Value answer = vector.get("answers").get(path.replaceFirst("\\?.*", ""));
        if (answer.isNull()) throw new NotFoundException("NOT_FOUND", path, Map.of());
        return answer;
      }

      @Override
      public void awaitBlock() {
        throw new NotProvenException("no next block");
      }
    };
    Value ask = vector.get("ask");
    var prover = new Prover(trust, source);
    if (!ask.get("header").isNull()) {
      Header header = trust.verify(source.get("/v1/blocks/" + ask.get("header").count() + "/header"));
      return Map.of("height", header.height(), "hash", header.hash());
    }
    if (!ask.get("query").isNull()) {
      var state = prover.query(Shown.query(ask.get("query").text()));
      return Map.of("height", state.height(), "value", Optional.ofNullable(Shown.answer(ask.get("query").text(), state.value())));
    }
    if (!ask.get("transaction").isNull()) return prover.transaction(ask.get("transaction").text()).receipt();
    Block block = prover.block(ask.get("block").count());
    return Map.of("hash", block.hash(), "receipts", block.transactions().stream().map(Transaction::receipt).toList());
  }

  @TestFactory
  List<DynamicTest> signing() throws IOException {
    Value all = Json.parse(Files.readAllBytes(DOCS.resolve("signing-vectors.json")));
    for (Value key : all.get("keys").list(100, one -> one)) {
      Account account = Account.of(KeyFiles.pairOf("Ed25519", hex(key, "seed")).getPublic());
      assertEquals(key.get("account").text(), account.toString());
      assertEquals(List.of(account, account), List.of(Account.parse(key.get("account").text()), Account.parse(key.get("publicKey").text())));
    }
    Signer signer = Signer.of(KeyFiles.pairOf("Ed25519", hex(all.get("keys").at(0), "seed")));
    return all.get("transactions").list(1_000, one -> dynamicTest(one.get("name").text(), () -> {
      Value json = one.get("transaction");
      boolean isFormat1 = json.get("actions").isNull();
      List<Action> actions = isFormat1 ? List.of(Shown.action(json.get("action"))) : json.get("actions").list(1_000, Shown::action);
      var signed = SignedTransaction.sign(signer, json.get("network").text(), json.get("genesis").orNull(Value::text), isFormat1 ? 1 : 4,
          json.get("nonce").text(), isFormat1 ? 0 : json.get("until").count(), actions);
      assertEquals(one.get("signed").text() + one.get("signature").text(), Bytes.hex(signed.bytes()));
      assertEquals(one.get("id").text(), signed.id());
      Value items = Cbor.decode(hex(one, "signed"));
      assertEquals(actions, isFormat1 ? Arrays.asList(ActionCodec.decode(items.at(4))) : items.at(6).list(1_000, ActionCodec::decode));
    }));
  }

  private static byte[] hex(Value json, String field) {
    return Bytes.fromHex(json.get(field).text());
  }
}
