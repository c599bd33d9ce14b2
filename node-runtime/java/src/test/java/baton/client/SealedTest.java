package baton.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The vectors of the manual's page on the format of sealed records. */
class SealedTest {
  private static Value vectors;
  private static List<ReadingKey> keys;

  @BeforeAll
  static void read() throws IOException {
    vectors = Json.parse(Files.readAllBytes(Path.of("../../shared/formats/sealed-vectors.json")));
    keys = vectors.get("readingKeys").list(10, jwk -> new ReadingKey(KeyFiles.pairOf("X25519", jwk.get("d").bytes())));
  }

  @TestFactory
  List<DynamicTest> values() {
    return vectors.get("values").list(100, one -> dynamicTest(one.get("about").text(), () -> {
      var records = new SealedRecords(null, one.get("genesis").text());
      ReadingKey key = keys.get(one.get("readingKey").upTo(10));
      String outcome;
      try {
        outcome = records.open(one.get("key").text(), one.get("value").text(), key).text();
      } catch (SealException error) {
        outcome = error.code();
      }
      assertEquals(one.get(one.get("refusal").isNull() ? "text" : "refusal").text(), outcome, one.get("about").text());
    }));
  }

  @TestFactory
  List<DynamicTest> published() {
    return vectors.get("published").list(100, one -> dynamicTest(one.get("about").text(), () -> assertEquals(one.get("key").plain(),
        SealedRecords.keyIn(one.get("genesis").text(), one.get("reader").text(), one.get("version").count(), one.get("value").text()))));
  }

  @Test
  void aRepeatHasTheSameContent() {
    Value repeat = vectors.get("repeat");
    Signer writer = Signer.of(KeyFiles.pairOf("Ed25519", repeat.get("writer").get("d").bytes()));
    String genesis = repeat.get("genesis").text();
    String key = repeat.get("key").text();
    String salt = SealedRecords.repeatableSalt(writer, genesis, key, repeat.get("reference").text(), repeat.get("text").text());
    List<String> readers = repeat.get("readers").list(10, Value::text);
    String value = Envelope.seal(genesis, key, salt + "\n" + repeat.get("text").text(), readers, List.of(keys.get(0).publicKey(), keys.get(1).publicKey()));
    assertEquals(Shown.action(repeat.get("once")), References.with(List.of(Action.put(key, value)), repeat.get("reference").text()).get(1));
    assertEquals(new SealedRecords.Opened(repeat.get("text").text(), readers), new SealedRecords(null, genesis).open(key, value, keys.get(1)));
    assertNull(Envelope.in(" " + value));
    List<String> ofSmallOrder = List.of(Bytes.base64(new byte[32]));
    assertEquals("INVALID_KEY", assertThrows(SealException.class, () -> Envelope.seal(genesis, key, salt + "\n", readers, ofSmallOrder)).code());
  }
}
