package baton.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLHandshakeException;

/**
 * The HTTP API of one node, and whether to avoid it (API9). A node that has answered nothing for longer than usual gets a probe. If it answers that, it
 * is only slow. A node that is silent, is cut off or has failed is avoided until a probe shows that it is back.
 */
final class Node {
  /** CP7. */
  private static final String USER_AGENT = "baton-java/0.7.0";
  static final int ANSWER_BYTES = 8 * 1024 * 1024;
  private static final int LEDGER_BYTES = 128 * 1024 * 1024;
  private static final Pattern LEDGER_PATH = Pattern.compile("/v1/(blocks|transactions|query)");
  private static final Pattern CODE = Pattern.compile("[A-Z0-9_]{1,64}");
  private static final Pattern REASON = Pattern.compile("[a-z-]{1,32}");
  private static final Pattern TOKEN = Pattern.compile("[!-~]+");
  private static final long PROBE_AGAIN_MS = 500;
  private static final long PROBE_MS_MAX = 2_000;
  private static final long PROBE_MS_MIN = 250;
  private static final long LATE_MS_MIN = 100;
  private static final long MEASURE_AGAIN_MS = 4_000;
  /** Less than the 30 s after which the JDK closes an idle connection. */
  private static final long READY_MS = 20_000;
  private static final long UNKNOWN_MS = 250;

  record Answer(int status, HttpHeaders headers, byte[] body) {
    Answer {
      // The JDK gives no body if a proxy wants a login for a tunnel.
      if (body == null) body = new byte[0];
    }

    /** API25: why the node cannot know the present state, or null. */
    String stale() {
      return headers.firstValue("x-baton-stale").map(why -> REASON.matcher(why).matches() ? why : "unknown").orElse(null);
    }

    boolean isOfOther(Genesis genesis) {
      return !headers.firstValue("x-baton-genesis").orElse(genesis.hash()).equals(genesis.hash());
    }
  }

  final String url;
  private final HttpClient http;
  private final Supplier<String> token;
  private final long suspectAfterMs;
  /** No call that waits here can expect an answer soon. */
  private boolean isLost;
  /** It has said so itself, and keeps a write until its cluster has a master again. */
  private boolean isCutOff;
  private boolean hasAnswered;
  private boolean hasFailed;
  private boolean isProbing;
  private int failures;
  private long heardAt = now();
  private long probeDueAt = heardAt;
  /** An earlier probe does not end a failure: a node that stutters answers probes. */
  private long mayBeBackAt = heardAt;
  private long measureDueAt = heardAt;
  private long readyDueAt = heardAt;
  private long usualMs = UNKNOWN_MS;
  private long fastestMs = UNKNOWN_MS;
  final SharedAddress shared = new SharedAddress(this);

  Node(String url, HttpClient http, Supplier<String> token, long suspectAfterMs) {
    this.url = url;
    this.http = http;
    this.token = token;
    this.suspectAfterMs = suspectAfterMs;
  }

  /** Monotonic, in milliseconds. */
  static long now() {
    return System.nanoTime() / 1_000_000;
  }

  /** The JDK would put a header that it refuses into its message. */
  static String checkedToken(String token) {
    ActionCodec.check(TOKEN.matcher(token.strip()).matches(), "token: must be printable ASCII, without spaces");
    return token.strip();
  }

  /** Never throws: the caller's supplier of tokens may fail while an earlier attempt is on its way. */
  <T> CompletableFuture<HttpResponse<T>> open(String path, byte[] body, HttpResponse.BodyHandler<T> answer) {
    try {
      var request = HttpRequest.newBuilder(URI.create(url + path)).header("user-agent", USER_AGENT);
      String secret = token.get();
      if (secret != null) request.header("authorization", "Bearer " + checkedToken(secret));
      if (body != null) request.header("content-type", "application/cbor").POST(HttpRequest.BodyPublishers.ofByteArray(body));
      return http.sendAsync(request.build(), answer);
    } catch (RuntimeException error) {
      return CompletableFuture.failedFuture(error);
    }
  }

  /** Ends after {@code limitMs}, however the node spreads its answer over that time (LM10). Cancelling it closes the connection. */
  CompletableFuture<Answer> send(String path, byte[] body, long limitMs) {
    return send(path, body, limitMs, () -> {});
  }

  CompletableFuture<Answer> send(String path, byte[] body, long limitMs, Runnable onHead) {
    long sentAt = now();
    var sent = open(path, body, head -> {
      onHead.run();
      return new Bounded(head.statusCode() == 200 && LEDGER_PATH.matcher(path).lookingAt() ? LEDGER_BYTES : ANSWER_BYTES);
    });
    var answer = new CompletableFuture<Answer>().orTimeout(limitMs, MILLISECONDS);
    sent.whenComplete((response, error) -> {
      if (error != null) answer.completeExceptionally(error);
      else answer.complete(heard(new Answer(response.statusCode(), response.headers(), response.body()), now() - sentAt, !path.equals("/master")));
    });
    answer.whenComplete((done, error) -> {
      if (error != null) sent.cancel(true);
    });
    return answer;
  }

  synchronized Answer heard(Answer answer, long tookMs, boolean isCall) {
    shared.answeredBy(answer.headers().firstValue("x-baton-node").orElse(""));
    heardAt = now();
    fastestMs = Math.min(hasAnswered ? fastestMs : UNKNOWN_MS, tookMs);
    hasAnswered = true;
    // The time of an answer that ends a silence says nothing about the next one.
    if (isCall && !isLost) usualMs = (7 * usualMs + tookMs) / 8;
    return answer;
  }

  /** The JSON of an answer with status 200. Otherwise throws the node's error. */
  Value read(Answer answer) {
    Value json;
    String code;
    try {
      json = Json.parse(answer.body);
      if (answer.status == 200) return json;
      code = json.get("error").matching(CODE);
    } catch (NotProvenException notOfNode) {
      if (answer.status == 407) throw unreachable("its proxy asks for a login, which this client cannot give: let the proxy admit this host", null);
      throw unreachable("it answered status " + answer.status + ", not as a node does: another program or a proxy has its port", null);
    }
    String remedy = json.get("remedy").plain() instanceof String text ? ". " + text : "";
    String message = url + ": " + oneLine(json.get("message").plain() + remedy);
    @SuppressWarnings("unchecked")
    Map<String, Object> details = json.get("details").plain() instanceof Map<?, ?> map ? (Map<String, Object>) map : Map.of();
    if (code.equals("NOT_FOUND") || code.equals("NOT_HERE")) throw new NotFoundException(code, message, details);
    if (answer.status >= 500 || answer.status == 408 || answer.status == 429) throw new UnavailableException(code, message, details);
    throw new BatonException(code, message, details, null);
  }

  private static String oneLine(String text) {
    return text.substring(0, Math.min(text.length(), 1_000)).replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", " ");
  }

  UnavailableException unreachable(String why, Throwable cause) {
    return new UnavailableException("UNREACHABLE", "no answer from " + url + ": " + why, cause);
  }

  UnavailableException unreachable(Throwable error) {
    Throwable cause = error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    String why = cause instanceof TimeoutException || cause instanceof HttpConnectTimeoutException ? "it took too long"
        : cause instanceof ConnectException ? "no connection could be opened" : cause.toString();
    return unreachable(why, cause);
  }

  /** Whether the request of this failure has certainly not left this host. */
  static boolean wasNotSent(BatonException error) {
    Throwable cause = error.getCause();
    return cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException || cause instanceof SSLHandshakeException;
  }

  synchronized long quietMs() {
    return now() - heardAt;
  }

  synchronized boolean isLost() {
    return isLost;
  }

  synchronized boolean isCutOff() {
    return isCutOff;
  }

  synchronized boolean isAvoided() {
    return isLost || hasFailed;
  }

  synchronized void served() {
    if (!hasFailed) failures = 0;
  }

  /** A call has failed in a way in which it may not fail at another node. A node that fails whenever it is back is probed less often. */
  synchronized void failed() {
    if (!hasFailed) probeDueAt = mayBeBackAt = now() + (PROBE_AGAIN_MS << Math.min(3, failures++));
    hasFailed = true;
  }

  /** Called again and again by a call that waits for this node. */
  synchronized void watch(long sentAt) {
    if (now() - Math.max(sentAt, heardAt) >= lateMs()) probe(probeMs());
    else if (hasAnswered && probeMs() > PROBE_MS_MIN && now() >= measureDueAt) {
      // A write waits for its block, so only a probe shows how near the node is.
      measureDueAt = now() + MEASURE_AGAIN_MS;
      send("/master", null, PROBE_MS_MAX);
    }
  }

  /** A client should not be slower to doubt a master than its standby is. */
  synchronized long lateMs() {
    return within(Math.min(2 * usualMs, suspectAfterMs + 2 * fastestMs), LATE_MS_MIN);
  }

  synchronized long probeMs() {
    return within(4 * fastestMs, PROBE_MS_MIN);
  }

  /** This node gets a call in place of that one. It may be the silent master, and the times for an unknown node are longer than a failover. */
  void standsInFor(Node other) {
    long usual;
    long fastest;
    synchronized (other) {
      if (!other.hasAnswered) return;
      usual = other.usualMs;
      fastest = other.fastestMs;
    }
    synchronized (this) {
      if (hasAnswered) return;
      usualMs = usual;
      fastestMs = fastest;
    }
  }

  /** Keeps a connection open to a node that gets no calls now, so that a failover does not wait for the handshakes of TLS. */
  synchronized void keepReady() {
    if (!url.startsWith("https:") || now() < readyDueAt) return;
    readyDueAt = now() + READY_MS;
    send("/master", null, PROBE_MS_MAX);
  }

  /** No call goes to a node that is avoided, so nothing else would tell that it is back. */
  synchronized void askIfBack() {
    if (isAvoided()) probe(PROBE_MS_MAX);
  }

  private static long within(long ms, long least) {
    return Math.max(least, Math.min(PROBE_MS_MAX, ms));
  }

  private void probe(long limitMs) {
    long sentAt = now();
    if (isProbing || sentAt < probeDueAt) return;
    var probe = send("/master", null, limitMs);
    isProbing = true;
    probe.whenComplete((answer, error) -> probed(sentAt, answer));
  }

  private synchronized void probed(long sentAt, Answer answer) {
    isProbing = false;
    probeDueAt = Math.max(mayBeBackAt, now() + PROBE_AGAIN_MS);
    isCutOff = false;
    try {
      if (answer != null) isCutOff = Boolean.TRUE.equals(Json.parse(answer.body).get("cutOff").plain());
      isLost = answer == null ? heardAt <= sentAt : isCutOff;
    } catch (NotProvenException ofProxy) {
      isLost = answer.status >= 500;
    }
    if (answer != null && answer.stale() == null && sentAt >= mayBeBackAt) hasFailed = false;
  }

  /** Collects a body up to a limit. */
  static final class Bounded implements HttpResponse.BodySubscriber<byte[]> {
    private final CompletableFuture<byte[]> body = new CompletableFuture<>();
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final int most;
    private Flow.Subscription subscription;

    Bounded(int most) {
      this.most = most;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      this.subscription = subscription;
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
      if (body.isDone()) return;
      bytes.writeBytes(bytesOf(buffers));
      if (bytes.size() <= most) return;
      onError(new IOException("its answer has more than " + most + " bytes"));
      subscription.cancel();
    }

    @Override
    public void onError(Throwable error) {
      body.completeExceptionally(error);
    }

    @Override
    public void onComplete() {
      body.complete(bytes.toByteArray());
    }

    @Override
    public CompletionStage<byte[]> getBody() {
      return body;
    }
  }

  static byte[] bytesOf(List<ByteBuffer> buffers) {
    var all = ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
    buffers.forEach(all::put);
    return all.array();
  }
}
