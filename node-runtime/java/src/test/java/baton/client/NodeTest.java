package baton.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** API9, API34: how long a call waits at a silent node, and how long a node that has failed is avoided. */
class NodeTest {
  private static final Node.Answer ANSWER = new Node.Answer(200, HttpHeaders.of(Map.of(), (name, value) -> true), null);

  /** Each request asks for the token. Without an HTTP client, none leaves. */
  private final AtomicInteger requests = new AtomicInteger();

  private Node node() {
    return new Node("http://127.0.0.1:1", null, () -> "t" + requests.incrementAndGet(), 500);
  }

  private Node answering(long callMs, long probeMs) {
    Node node = node();
    for (int count = 0; count < 100; count++) node.heard(ANSWER, callMs, true);
    node.heard(ANSWER, probeMs, false);
    return node;
  }

  private static List<Long> waitsAt(Node node) {
    return List.of(node.lateMs(), node.probeMs());
  }

  @Test
  void slowWritesDoNotDelayTheProbeBeyondTheSuspicionOfAStandby() {
    assertEquals(List.of(504L, 250L), waitsAt(answering(900, 2)));
    assertEquals(List.of(900L, 800L), waitsAt(answering(900, 200)));
  }

  @Test
  void theWayIsMeasuredRarelyAndOnlyWhileThatCouldShortenTheWait() {
    long neverLate = Node.now() + 3_600_000;
    for (Node node : List.of(answering(300, 2), answering(300, 300))) for (int look = 0; look < 3; look++) node.watch(neverLate);
    assertEquals(1, requests.get());
  }

  @Test
  void aNodeHasTheTimesOfTheOneInWhosePlaceItIsAskedUntilItAnswers() {
    Node unused = node();
    unused.standsInFor(answering(10, 2));
    unused.standsInFor(node());
    assertEquals(List.of(100L, 250L), waitsAt(unused));
    unused.heard(ANSWER, 200, true);
    unused.standsInFor(answering(10, 2));
    assertEquals(800, unused.probeMs());
  }

  @Test
  @Timeout(30)
  void aNodeThatKeepsAnsweringLateIsAvoidedForLongerEachTime() throws Exception {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/master", exchange -> {
      try (exchange) {
        exchange.sendResponseHeaders(200, 0);
        exchange.getResponseBody().write("{}".getBytes());
      }
    });
    server.start();
    try (var http = HttpClient.newHttpClient()) {
      var node = new Node("http://127.0.0.1:" + server.getAddress().getPort(), http, () -> null, 500);
      for (long pauseMs : List.of(500L, 1_000L)) {
        long failedAt = Node.now();
        node.failed();
        // The answer to the call that it has lost against a copy.
        node.served();
        while (node.isAvoided()) {
          node.askIfBack();
          Thread.sleep(10);
        }
        long avoidedMs = Node.now() - failedAt;
        assertTrue(avoidedMs >= pauseMs, "avoided for " + avoidedMs + " ms instead of " + pauseMs);
      }
    } finally {
      server.stop(0);
    }
  }
}
