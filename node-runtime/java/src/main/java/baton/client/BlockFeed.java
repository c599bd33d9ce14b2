package baton.client;

import static baton.client.NotProvenException.require;
import static java.util.Comparator.comparing;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * API24: the blocks after a checkpoint, each once, in order and verified, from one node after the other. A block with transactions is held until the
 * header after it certifies its results.
 */
final class BlockFeed {
  /** A block reaches all nodes that are well within this time. */
  private static final long BEHIND_MS = 1_000;
  /** A node may miss two of its comments. */
  private static final long SILENT_MIN_MS = 3_000;

  /** A stream that has reached the tip leaves a node sooner, up to three times in a row. After that, all nodes may be slow. */
  private static final long HASTY_MS = 1_500;
  private static final int HASTY_TRIES = 3;

  private static final String BEHIND = "BEHIND";

  record Fed(Block block, Checkpoint after) {}

  private record Held(Header header, Value said) {}

  private record Verified(Object said, Header header, Trust by) {}

  private record Ahead(Node node, long height, long at) {}

  private final Nodes nodes;
  private final Notices notices;
  private final Filter filter;
  private final Deque<Fed> ready = new ArrayDeque<>();
  private final AtomicReference<Ahead> ahead = new AtomicReference<>();
  /** Since the feed last made progress. */
  private final Set<Node> tried = new HashSet<>();
  private final List<BatonException> refusals = new ArrayList<>();
  /** The nodes that were left in haste since the stream was last at the tip. */
  private final Set<Node> quiet = new HashSet<>();
  private int hastyTries;
  /** Of the last block that was verified. */
  private Checkpoint last;
  private Held held;
  private Verified verified;
  private Node node;
  private volatile EventStream stream;
  private volatile boolean isClosed;
  private int turn;

  /** @param filter null: whole blocks */
  BlockFeed(Nodes nodes, Notices notices, Checkpoint from, Filter filter) {
    this.nodes = nodes;
    this.notices = notices;
    this.filter = filter;
    last = from;
    hastyTries = nodes.all.size() > 1 ? 1 : 0;
  }

  void close() {
    isClosed = true;
    EventStream open = stream;
    if (open != null) open.close();
  }

  /** Waits for the next block. Null once the feed or its client is closed. */
  Fed next() {
    long deadline = nodes.deadline();
    int rounds = 0;
    tried.clear();
    refusals.clear();
    while (ready.isEmpty()) {
      try {
        if (stream == null) connect();
        read();
        FailoverLog.served(node);
        deadline = nodes.deadline();
        rounds = 0;
        tried.clear();
        refusals.clear();
      } catch (BatonException error) {
        disconnect();
        if (isClosed || nodes.isClosed()) return null;
        if (error instanceof GivenUpException || nodes.isStopped()) throw error;
        FailoverLog.left(node, error);
        if (!ready.isEmpty()) break;
        if (!(error instanceof UnavailableException || error instanceof NotProvenException)) refusals.add(error);
        // The other node's height is not proven, so it must not draw the client's payments to that node.
        else if (!error.code().equals(BEHIND)) node.failed();
        tried.add(node);
        if (tried.size() < nodes.all.size()) continue;
        if (refusals.size() == nodes.all.size()) throw Nodes.clearest(refusals);
        if (Node.now() >= deadline) throw error;
        tried.clear();
        refusals.clear();
        nodes.pause(Nodes.backoff(rounds++));
      }
    }
    return isClosed ? null : ready.remove();
  }

  private void connect() {
    Ahead other = ahead.getAndSet(null);
    boolean isAhead = other != null && other.node != node && other.height > last.height() && !tried.contains(other.node);
    node = isAhead ? other.node : Nodes.best(nodes.all.stream().filter(one -> !tried.contains(one)).sorted(comparing(quiet::contains)).toList());
    throwIfEnded();
    notices.refresh();
    stream = new EventStream(nodes, node, "/v1/blocks/stream?from=" + (last.height() + 1) + (filter == null ? "" : "&" + filter));
  }

  private void disconnect() {
    if (stream != null) stream.close();
    stream = null;
    held = null;
  }

  private void throwIfEnded() {
    nodes.throwIfStopped();
    if (isClosed) throw new UnavailableException("STOPPED", "the subscription is closed", (Throwable) null);
    notices.trust().givenUpBy(last.block).ifPresent(by -> {
      throw new GivenUpException(last.block.height(), by.kept());
    });
  }

  /** Returns when the node has shown that it serves: by a block that is proven whole, or by having none. */
  private void read() {
    for (boolean serves = false; !serves; ) {
      EventStream.Message message = awaitMessage();
      notices.refresh();
      throwIfEnded();
      if (message == EventStream.TIP) {
        hastyTries = HASTY_TRIES;
        quiet.clear();
        if (isBehind(last.height() + (held == null ? 1 : 2))) throw new UnavailableException(BEHIND, "another node is ahead of " + node.url, (Throwable) null);
        return;
      }
      if (message.name().equals("end")) node.read(new Node.Answer(503, null, message.data()));
      take(Json.parse(message.data()));
      serves = !ready.isEmpty();
    }
  }

  private EventStream.Message awaitMessage() {
    long since = Node.now();
    while (Node.now() < since + Math.max(SILENT_MIN_MS, nodes.attemptMs)) {
      throwIfEnded();
      if (hastyTries > 0 && Node.now() >= Math.max(since, stream.heardAt) + HASTY_MS) {
        hastyTries--;
        quiet.add(node);
        FailoverLog.left(node, node.unreachable("its stream is silent", null));
        disconnect();
        connect();
        since = Node.now();
      }
      try {
        EventStream.Message message = stream.poll();
        if (message != null) return message;
      } catch (InterruptedException error) {
        Thread.currentThread().interrupt();
      }
    }
    throw node.unreachable("it has sent nothing whole in time", null);
  }

  private void take(Value said) {
    Header header = verified(said.get("evidence").get("block"));
    if (held != null) release(held, header);
    held = null;
    require(header.height() == last.height() + 1, node.url + " has sent another block than " + (last.height() + 1));
    if (last.hash != null && !last.hash.equals(last.events == 0 ? header.previous() : header.hash())) {
      notices.learnFrom(attempt());
      throwIfEnded();
      throw new NotProvenException(node.url + " has a block " + header.height() + " that is not on the chain of the checkpoint");
    }
    Value next = said.get("evidence").get("next");
    boolean showsNothing = filter == null ? header.isEmpty() : said.get("executed").size() == 0;
    if (showsNothing) release(new Held(header, null), null);
    else if (!next.isNull()) release(new Held(header, said), verified(next));
    else held = new Held(header, said);
  }

  /** A header comes twice: as the next one of a block, and with its own. */
  private Header verified(Value said) {
    if (verified == null || verified.by != notices.trust() || !verified.said.equals(said.plain())) {
      verified = notices.verified(attempt(), trust -> new Verified(said.plain(), trust.verify(said), trust));
    }
    return verified.header;
  }

  private Nodes.Attempt attempt() {
    return nodes.new Attempt(node, nodes.deadline(), true, true, false);
  }

  private void release(Held block, Header next) {
    Genesis genesis = notices.trust().genesis;
    Block proven = block.said == null ? Block.of(block.header, List.of())
        : filter == null ? Prover.whole(genesis, block.header, next, block.said)
        : Block.of(block.header, matched(block.said.get("executed").list(Integer.MAX_VALUE, one -> Prover.included(genesis, block.header, next, one))));
    last = new Checkpoint(block.header.mark(), block.header.hash(), 0);
    ready.add(new Fed(proven, last));
  }

  /** What an approval did is in an earlier block, which may be gone. So a node may add any approval that has executed a proposal. */
  private List<Transaction> matched(List<Transaction> shown) {
    int index = -1;
    for (Transaction one : shown) {
      require(one.index() > index, "its transactions are not in order");
      require(one.hasExecutedProposal() || filter.matches(one, one.effects(proposal -> null)), "transaction " + one.id() + " does not match the filter");
      index = one.index();
    }
    return shown;
  }

  /** A node that is cut off or slow cannot tell that by itself. So each time it lacks the next block, one other node is asked for its height. */
  private boolean isBehind(long wanted) {
    Ahead known = ahead.get();
    if (known != null && known.node != node && known.height >= wanted) return Node.now() - known.at >= BEHIND_MS;
    List<Node> others = nodes.all.stream().filter(other -> other != node).toList();
    if (others.isEmpty()) return false;
    Node other = others.get(Math.floorMod(turn++, others.size()));
    other.send("/v1/status", null, BEHIND_MS).thenAccept(answer -> {
      nodes.checkChain(other, answer);
      ahead.set(new Ahead(other, other.read(answer).get("height").count(), Node.now()));
    });
    return false;
  }
}
