package baton.client;

import static baton.client.NotProvenException.require;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * API26: learns the notices of owners and the changes of the members from several nodes, so that one node cannot hide any. What the nodes say is verified
 * together: a change of the members from one node would make the earlier notices of another node late (MB44).
 */
final class Notices {
  private static final int NODES_ASKED = 8;
  private static final long WAIT_MS = 1_000;
  private static final long REFRESH_MS = 10_000;
  /** Limits the memory that a node can take. The next survey goes on from what was verified. */
  private static final int CHARACTERS_MAX = 32 * 1024 * 1024;
  private static final int PAGES_MAX = 16;
  /** Each false notice costs signatures. A call waits for so many of one node, and the rest of its answer is verified in the background. */
  private static final int FALSE_MAX = 32;

  private final Nodes nodes;
  private final Executor executor;
  /** One question to a node at a time. */
  private final ConcurrentHashMap<Node, CompletableFuture<List<String>>> asking = new ConcurrentHashMap<>();
  /** Those whose last answer came late. They are asked, but not waited for. */
  private final Set<Node> late = ConcurrentHashMap.newKeySet();
  /** One answer of a node at a time is verified in the background. */
  private final Set<Node> verifying = ConcurrentHashMap.newKeySet();
  private volatile Trust trust;
  private CompletableFuture<Void> survey;
  private long surveyedAt;

  Notices(Trust trust, Nodes nodes, Executor executor) {
    this.trust = trust;
    this.nodes = nodes;
    this.executor = executor;
  }

  Trust trust() {
    return trust;
  }

  /** Asks the nodes if that is due, and waits for the survey that runs. */
  void refresh() {
    survey(false).join();
  }

  /** Keys or members may have changed, and this client does not know it yet. So a proof that fails gets a second try with what the nodes know. */
  <T> T verified(Nodes.Attempt attempt, Function<Trust, T> verify) {
    Trust before = trust;
    try {
      return verify.apply(before);
    } catch (NotProvenException error) {
      try {
        if (trust == before) learnFrom(attempt);
      } catch (BatonException ignored) {
        // The first error says more.
      }
      if (trust == before) throw error;
      return verify.apply(trust);
    }
  }

  /** Throws if the node shows a change that it does not prove. */
  Trust learnFrom(Nodes.Attempt attempt) {
    List<String> said = ask(attempt);
    Trust before = trust;
    if (before.with(said, System.currentTimeMillis(), FALSE_MAX) != before) {
      survey(true).join();
      take(List.of(said), FALSE_MAX);
    }
    takeRest(attempt.node, said);
    require(trust.hasChanges(said), "it has no valid proof of change " + (trust.members.number() + 1) + " of the members");
    return trust;
  }

  private synchronized CompletableFuture<Void> survey(boolean isNeeded) {
    if (survey != null && (!survey.isDone() || !isNeeded && Node.now() - surveyedAt < REFRESH_MS)) return survey;
    nodes.throwIfStopped();
    surveyedAt = Node.now();
    List<Node> asked = nodes.all.subList(0, Math.min(NODES_ASKED, nodes.all.size()));
    var answers = asked.stream().map(this::answerOf).toList();
    var awaited = asked.stream().filter(node -> !node.isLost() && !late.contains(node)).map(node -> answers.get(asked.indexOf(node))).toArray(CompletableFuture[]::new);
    survey = CompletableFuture.allOf(awaited).completeOnTimeout(null, WAIT_MS, MILLISECONDS).thenRunAsync(() -> {
      take(answers.stream().map(answer -> answer.getNow(List.of())).toList(), FALSE_MAX);
      for (Node node : asked) answers.get(asked.indexOf(node)).thenAccept(lines -> takeRest(node, lines));
    }, executor);
    return survey;
  }

  private CompletableFuture<List<String>> answerOf(Node node) {
    long askedAt = Node.now();
    return asking.compute(node, (same, running) -> running != null && !running.isDone() ? running
        : CompletableFuture.supplyAsync(() -> ask(nodes.new Attempt(node, nodes.deadline(), true, true, false)), executor).exceptionally(error -> List.of())
            .whenComplete((lines, error) -> {
              if (Node.now() - askedAt < WAIT_MS) late.remove(node);
              else late.add(node);
            }));
  }

  /** Verifies a whole answer without holding up any call, and takes what is true of it after what the other nodes say. */
  private void takeRest(Node node, List<String> lines) {
    if (!verifying.add(node)) return;
    CompletableFuture.runAsync(() -> {
      Trust before = trust;
      Trust after = before.with(lines, System.currentTimeMillis());
      if (after == before) return;
      survey(true).join();
      take(List.of(after.lines()), Integer.MAX_VALUE);
    }, executor).whenComplete((done, error) -> verifying.remove(node));
  }

  private List<String> ask(Prover.Source node) {
    Value said = node.get("/v1/masters");
    var lines = new ArrayList<String>();
    said.get("notices").orNull(all -> lines.addAll(all.list(512, Value::text)));
    List<String> continuations = said.get("continuations").isNull() ? List.of() : said.get("continuations").list(Trust.CONTINUATIONS_MAX, Value::text);
    // A new continuation may give up any of the changes.
    long after = trust.lines().containsAll(continuations) ? trust.members.number() : 0;
    boolean hasMore = !said.get("changes").isNull() && said.get("changes").count() > after;
    for (int page = 0; hasMore && page < PAGES_MAX && lines.stream().mapToInt(String::length).sum() < CHARACTERS_MAX; page++) {
      Value answer = node.get("/v1/members/proofs?after=" + after);
      List<String> changes = answer.get("changes").list(256, Value::text);
      require(changes.stream().allMatch(Trust::isOfChain), "a proof of a change is none");
      lines.addAll(changes);
      after += answer.get("changes").size();
      hasMore = answer.get("more").flag();
    }
    lines.addAll(continuations);
    return lines;
  }

  private void take(List<List<String>> heard, int falseMax) {
    synchronized (asking) {
      long now = System.currentTimeMillis();
      Trust known = trust;
      // One by one: what is false ends the series that it is in.
      for (List<String> lines : heard) known = known.with(lines.stream().filter(line -> !Trust.isOfChain(line)).toList(), now, falseMax);
      for (List<String> lines : heard) known = known.with(lines.stream().filter(line -> !line.startsWith(Trust.CONTINUATION)).toList(), now, falseMax);
      // RC5: last, so that the newest voters of any node judge a continuation.
      for (List<String> lines : heard) if (lines.stream().anyMatch(line -> line.startsWith(Trust.CONTINUATION))) known = known.with(lines, now, falseMax);
      trust = known;
    }
  }
}
