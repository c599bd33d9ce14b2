package baton.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the proxy, the log and the settings of a program do to a call. */
class SurroundingsTest {
  private static final Logger LOG = Logger.getLogger("baton.client");
  private static final String RESEND = "jdk.httpclient.enableAllMethodRetry";
  private static final SignedTransaction BYTES = SignedTransaction.of(new byte[65]);

  private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
  private final String address = "127.0.0.1:" + server.getLocalPort();
  private final List<String> asked = new CopyOnWriteArrayList<>();

  SurroundingsTest() throws IOException {}

  @AfterEach
  void restore() throws IOException {
    server.close();
    LOG.setFilter(null);
    System.clearProperty(RESEND);
  }

  /** For a client that makes one attempt, and gets this answer to every request. */
  private BatonClient.Builder answered(int status, String body) throws IOException {
    Http.THREADS.execute(() -> {
      while (!server.isClosed()) {
        try (Socket socket = server.accept()) {
          byte[] request = new byte[4_096];
          asked.add(new String(request, 0, Math.max(0, socket.getInputStream().read(request))));
          socket.getOutputStream().write(Bytes.utf8("HTTP/1.1 " + status + " No\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body));
          socket.shutdownOutput();
          socket.getInputStream().readAllBytes();
        } catch (IOException closed) {
          // The client has left, or the test is over.
        }
      }
    });
    Value vectors = Json.parse(Files.readAllBytes(Path.of("../../shared/formats/proof-vectors.json")));
    var network = (Map<?, ?>) ((Map<?, ?>) vectors.get("networks").plain()).values().iterator().next();
    return BatonClient.builder(Genesis.parse(Shown.json(network.get("genesis")))).nodes(address).retryFor(Duration.ZERO).attemptTimeout(Duration.ofMinutes(1));
  }

  @Test
  void aProxyThatWantsALoginForItsTunnelIsNamedAndGetsNoToken() throws IOException {
    var proxy = ProxySelector.of(new InetSocketAddress("127.0.0.1", server.getLocalPort()));
    try (var client = answered(407, "no").nodes("https://" + address).proxy(proxy).token("secret").build()) {
      String message = assertThrows(OutcomeUnknownException.class, () -> client.submit(BYTES)).getCause().getMessage();
      assertTrue(message.contains("asks for a login"), message);
      assertTrue(asked.get(0).startsWith("CONNECT"));
      assertFalse(asked.toString().contains("secret"));
    }
  }

  @Test
  void aClosedClientEndsItsThread() throws IOException, InterruptedException {
    var before = Thread.getAllStackTraces().keySet();
    var client = answered(503, "").build();
    assertThrows(OutcomeUnknownException.class, () -> client.submit(BYTES));
    var own = Thread.getAllStackTraces().keySet().stream().filter(one -> !before.contains(one) && one.getName().startsWith("HttpClient")).toList();
    assertEquals(1, own.size());
    client.close();
    assertTrue(own.getFirst().join(Duration.ofSeconds(30)));
    // The client is still in use here, so the collector has not ended the thread.
    assertEquals("STOPPED", assertThrows(UnavailableException.class, () -> client.state("0".repeat(64))).code());
  }

  @Test
  void aLogThatFailsDoesNotHideAnUnknownOutcome() throws IOException {
    LOG.setFilter(record -> {
      throw new IllegalArgumentException("the log fails");
    });
    try (var client = answered(503, "").build()) {
      assertThrows(OutcomeUnknownException.class, () -> client.submit(BYTES));
    }
  }

  @Test
  void aSubscriptionLogsTheNodeThatItLeaves() throws IOException {
    var logged = new CopyOnWriteArrayList<String>();
    LOG.setFilter(record -> !logged.add(record.getLevel() + " " + record.getMessage()));
    try (var client = answered(503, "").build()) {
      assertThrows(UnavailableException.class, () -> client.follow(Checkpoint.start()).iterator().hasNext());
    }
    assertEquals(1, logged.stream().filter(line -> line.startsWith("WARNING left http://" + address)).count());
  }

  @Test
  void noPassingRefusalIsCertainIfResendingIsTurnedOnAfterTheClientIsBuilt() throws IOException {
    try (var client = answered(409, "{\"error\":\"TRANSACTION_REJECTED\",\"message\":\"QUOTA_EXCEEDED: used\"}").build()) {
      assertThrows(RefusedException.class, () -> client.submit(BYTES));
      System.setProperty(RESEND, "true");
      assertThrows(OutcomeUnknownException.class, () -> client.submit(BYTES));
    }
  }
}
