package baton.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Does the work of a call with one node after the other, until one has done it or the time is over. */
final class Nodes {
  static final long LOOK_MS = 25;
  /** The nodes that would take the place of the one in use. */
  private static final int READY_NODES = 2;
  private static final long NEXT_BLOCK_PAUSE_MS = 100;
  /** A node whose next block is so much later than the heartbeat block lags or lies. */
  private static final long OVERDUE_MS = 2_000;

  /** What a call does with a node that cannot know the present state (API25). */
  enum Stale {
    /** What is decided stays so. Only the node's word that it lacks something is refused. */
    HARMLESS,
    REFUSED,
    /** Refused until every node has been asked. */
    LAST_RESORT
  }

  final List<Node> all;
  final long attemptMs;
  final long retryForMs;
  /** Those that are open. A subscription that nobody iterates would not notice that its client is closed. */
  final Set<EventStream> streams = ConcurrentHashMap.newKeySet();
  private final Genesis genesis;
  private final SecondCopies copies = new SecondCopies();
  private volatile boolean isClosed;

  Nodes(List<Node> all, Genesis genesis, long attemptMs, long retryForMs) {
    this.all = all;
    this.genesis = genesis;
    this.attemptMs = attemptMs;
    this.retryForMs = retryForMs;
  }

  void close() {
    isClosed = true;
    streams.forEach(EventStream::close);
  }

  boolean isClosed() {
    return isClosed;
  }

  /** The end of a call that begins now. */
  long deadline() {
    return Node.now() + retryForMs;
  }

  /** The greatest height that a node names within a second; 0 if none does. */
  long highest() {
    var heights = all.stream()
        .map(node -> node.send("/v1/status", null, 1_000).thenApply(answer -> node.read(answer).get("height").count()).exceptionally(error -> 0L)).toList();
    return heights.stream().mapToLong(CompletableFuture::join).max().orElse(0);
  }

  /** The first that is not avoided; otherwise one that is only cut off; otherwise the first. */
  static Node best(List<Node> nodes) {
    nodes.forEach(Node::askIfBack);
    return nodes.stream().filter(node -> !node.isAvoided()).findFirst()
        .or(() -> nodes.stream().filter(Node::isCutOff).findFirst()).orElse(nodes.get(0));
  }

  /**
   * A node that lacks something or refuses the client is well, and is asked once. The call ends with such an answer when no node is left, or when one
   * has said NOT_FOUND and the others have been asked.
   */
  <T> T call(long deadline, Stale stale, Function<Attempt, T> work) {
    var able = new ArrayList<>(all);
    var refusals = new ArrayList<BatonException>();
    BatonException failure = null;
    boolean isFirst = true;
    for (int round = 0; ; round++) {
      for (var left = new ArrayList<>(able); !left.isEmpty() && (isFirst || Node.now() < deadline); isFirst = false) {
        Node node = best(left);
        left.remove(node);
        all.stream().filter(Node::isLost).forEach(node::standsInFor);
        if (node.isLost() && isNotFound(refusals)) continue;
        boolean takesStale = stale == Stale.LAST_RESORT && (round > 0 || all.size() == 1);
        try {
          var attempt = new Attempt(node, deadline, isFirst, stale == Stale.HARMLESS, takesStale);
          T result = work.apply(attempt);
          // The first node may lack the block, so the next calls begin elsewhere.
          if (attempt.isByCopy) node.failed();
          else node.served();
          all.stream().filter(other -> other != node).limit(READY_NODES).forEach(Node::keepReady);
          return result;
        } catch (UnavailableException | NotProvenException error) {
          if (isStopped()) throw error;
          // An attempt that the deadline has cut short says little about its node.
          if (failure != null && Node.now() >= deadline) break;
          // A full disk says more than a node that is down, and may be the reason for that too.
          if (failure == null || !failure.code().equals("STORAGE_FULL") || !error.code().equals("UNREACHABLE")) failure = error;
          node.failed();
        } catch (RefusedException | OutcomeUnknownException settled) {
          throw settled;
        } catch (BatonException error) {
          able.remove(node);
          refusals.add(error);
        }
      }
      if (able.isEmpty() || isNotFound(refusals)) throw clearest(refusals);
      if (Node.now() >= deadline) throw failure == null ? clearest(refusals) : failure;
      pause(Math.min(deadline - Node.now(), backoff(round)));
    }
  }

  private static boolean isNotFound(List<BatonException> refusals) {
    return refusals.stream().anyMatch(error -> error.code().equals("NOT_FOUND"));
  }

  /** A node that knows a transaction outweighs one that does not. Another member's node may not accept this client, which says nothing about its own. */
  static BatonException clearest(List<BatonException> refusals) {
    return refusals.stream().min(Comparator.comparingInt(error ->
        "decided".equals(error.details().get("state")) ? 0
            : "waiting".equals(error.details().get("state")) ? 1
            : error.code().equals("NOT_FOUND") ? 2
            : error.code().equals("NOT_HERE") ? 3
            : error.code().equals("UNAUTHENTICATED") ? 5 : 4)).orElseThrow();
  }

  /** Longer each time, and with jitter, so that clients do not retry together. */
  static long backoff(int round) {
    long ms = Math.min(500, 20L << Math.min(round, 5));
    return ThreadLocalRandom.current().nextLong(ms / 2, ms + 1);
  }

  boolean isStopped() {
    return isClosed || Thread.currentThread().isInterrupted();
  }

  void pause(long ms) {
    try {
      Thread.sleep(Math.max(0, ms));
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
    }
    throwIfStopped();
  }

  void throwIfStopped() {
    if (isStopped()) throw new UnavailableException("STOPPED", isClosed ? "the client is closed" : "the thread is interrupted", (Throwable) null);
  }

  /** Throws if the node is on another chain, whatever it has answered. */
  void checkChain(Node node, Node.Answer answer) {
    if (answer.isOfOther(genesis)) {
      throw new BatonException("OTHER_NETWORK", node.url + " has another genesis document than this client: give genesis.json of its network", null);
    }
    if ("other-chain".equals(answer.stale())) throw stale(node, answer);
  }

  private static UnavailableException stale(Node node, Node.Answer answer) {
    return new UnavailableException("STALE", node.url + " may have a stale state: " + answer.stale(), (Throwable) null);
  }

  /** The requests of a call to one node. */
  final class Attempt implements Prover.Source {
    final Node node;
    /** What the node has said of itself with an answer that was taken. */
    String stale;
    /** A request has also gone to a second node. */
    boolean wasRepeated;
    boolean isByCopy;
    private volatile Node.Answer ofCopy;
    long heartbeatMs = genesis.founders.heartbeatMs();
    private final long beganAt = Node.now();
    private final long deadline;
    private final boolean isFirst;
    private final boolean isDecided;
    private final boolean takesStale;

    /** The requests of a first attempt have their whole time, even beyond the deadline. */
    Attempt(Node node, long deadline, boolean isFirst, boolean isDecided, boolean takesStale) {
      this.node = node;
      this.deadline = deadline;
      this.isFirst = isFirst;
      this.isDecided = isDecided;
      this.takesStale = takesStale;
    }

    @Override
    public Value get(String path) {
      Node.Answer answer = exchange(path, null);
      checkChain(node, answer);
      if (answer.stale() != null && !takesStale && (answer.status() == 404 || answer.status() == 200 && !isDecided)) throw stale(node, answer);
      if (answer.stale() != null) stale = answer.stale();
      return node.read(answer);
    }

    Value post(String path, byte[] body) {
      Node.Answer answer = exchange(path, body);
      checkChain(node, answer);
      stale = answer.stale();
      isByCopy = answer == ofCopy;
      if (answer.status() == 200) copies.answered(Node.now() - beganAt, isByCopy);
      return node.read(answer);
    }

    /** API34: null unless the write is late. A second node may refuse what the first would take, so only its success counts. */
    private CompletableFuture<Node.Answer> copyIfLate(String path, byte[] body, CompletableFuture<Node.Answer> first) {
      Node second = all.stream().filter(other -> other != node && !other.isAvoided()).findFirst().orElse(null);
      if (second == null || !copies.take(Node.now() - beganAt, node.quietMs())) return null;
      wasRepeated = true;
      var copy = second.send(path, body, attemptMs);
      copy.thenAccept(answer -> {
        if (answer.status() != 200 || answer.isOfOther(genesis) || "other-chain".equals(answer.stale())) return;
        ofCopy = answer;
        first.complete(answer);
      });
      return copy;
    }

    @Override
    public void awaitBlock() {
      if (Node.now() >= Math.min(deadline, beganAt + heartbeatMs + OVERDUE_MS)) throw new NotProvenException("the block that certifies it is overdue");
      pause(NEXT_BLOCK_PAUSE_MS);
    }

    /** A write also goes from a silent node to one that is cut off, which may be the next master. */
    private boolean hasBetter(boolean isWrite) {
      Node other = best(all);
      return !other.isAvoided() || isWrite && other.isCutOff() && !node.isCutOff();
    }

    /** Leaves a node that is lost as soon as another one is better. */
    private Node.Answer exchange(String path, byte[] body) {
      throwIfStopped();
      long sentAt = Node.now();
      var request = node.shared.new Request(path, body, isFirst ? attemptMs : Math.max(1, Math.min(attemptMs, deadline - sentAt)));
      CompletableFuture<Node.Answer> copy = null;
      try (request) {
        while (true) {
          try {
            return request.answer.get(LOOK_MS, MILLISECONDS);
          } catch (TimeoutException waits) {
            throwIfStopped();
            if (all.size() > 1) node.watch(sentAt);
            wasRepeated |= request.repeatIfLate(all.size() == 1);
            if (body != null && copy == null) copy = copyIfLate(path, body, request.answer);
            if (node.isLost() && hasBetter(body != null)) throw node.unreachable("it is silent or cut off", null);
          } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throwIfStopped();
          }
        }
      } catch (ExecutionException error) {
        throw node.unreachable(error.getCause());
      }
    }
  }
}
