package baton.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * API9: an address at which several nodes answer, such as a load balancer. Each connection leads to one of them, so no probe can tell whether the node of
 * a late request is silent. The request is then repeated on other connections, and the first answer counts. A single node gets no request twice.
 */
final class SharedAddress {
  private static final long LATE_MS_MIN = 250;
  private static final long LATE_MS_MAX = 2_000;
  private static final int REPEATS_MAX = 5;

  private final Node address;
  /** Of reads and of writes, which wait for their block. */
  private final long[] usualMs = {125, 250};
  /** The first node that has answered; empty if it does not name itself. */
  private String first;
  private volatile boolean isShared;
  private long probeDueAt = Node.now();

  SharedAddress(Node address) {
    this.address = address;
  }

  synchronized void answeredBy(String node) {
    if (first == null || first.isEmpty()) first = node;
    else if (!node.isEmpty() && !node.equals(first)) isShared = true;
  }

  private synchronized long lateMs(int kind) {
    return Math.clamp(2 * usualMs[kind], LATE_MS_MIN, LATE_MS_MAX);
  }

  private synchronized void took(int kind, long ms) {
    // The answers after a failover must not delay the next repetitions.
    usualMs[kind] = (7 * usualMs[kind] + Math.min(lateMs(kind), ms)) / 8;
  }

  private synchronized boolean takesProbe() {
    if ("".equals(first) || Node.now() < probeDueAt) return false;
    probeDueAt = Node.now() + LATE_MS_MIN;
    return true;
  }

  /** A request and its repetitions. Closing it ends those that are open. */
  final class Request implements AutoCloseable {
    final CompletableFuture<Node.Answer> answer = new CompletableFuture<>();
    private final List<CompletableFuture<Node.Answer>> sent = new ArrayList<>();
    private final String path;
    private final byte[] body;
    private final int kind;
    private final long limitMs;
    private long sentAt;
    /** A long answer is on its way. */
    private volatile boolean hasHead;

    Request(String path, byte[] body, long limitMs) {
      this.path = path;
      this.body = body;
      this.limitMs = limitMs;
      kind = body == null ? 0 : 1;
      send();
    }

    /** @param mayProbe false if other probes go to this address */
    boolean repeatIfLate(boolean mayProbe) {
      if (hasHead || sent.size() > REPEATS_MAX || Node.now() - sentAt < lateMs(kind)) return false;
      if (isShared) {
        send();
        return true;
      }
      // The JDK opens a new connection only while its others are in use.
      if (mayProbe && takesProbe()) for (int count = 0; count < 2; count++) address.send("/master", null, LATE_MS_MAX);
      return false;
    }

    private void send() {
      long at = Node.now();
      sentAt = at;
      var one = address.send(path, body, limitMs, () -> hasHead = true);
      boolean isFirst = sent.isEmpty();
      sent.add(one);
      one.whenComplete((done, error) -> {
        if (error == null && answer.complete(done)) took(kind, Node.now() - at);
        // A repetition that reaches a dead node must not end a request that is only slow.
        if (error != null && isFirst) answer.completeExceptionally(error);
      });
    }

    @Override
    public void close() {
      sent.forEach(one -> one.cancel(true));
    }
  }
}
