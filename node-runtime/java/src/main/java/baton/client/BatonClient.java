package baton.client;

import static baton.client.ActionCodec.check;
import static baton.client.NotProvenException.require;

import baton.client.Members.Standing;
import baton.client.Nodes.Stale;
import java.io.IOException;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * A client of a Baton network. Make one, and share it among all threads. Its calls block.
 *
 * <pre>{@code
 * try (BatonClient client = BatonClient.builder(Context.read(Path.of("app.context.json"))).build()) {
 *   Receipt paid = client.execute(Signer.fromFile(Path.of("payer.json")), "order-4711", Action.pay(payee, 125_000, "c1/eur"));
 *   long balance = client.read(Query.balance(payee, "c1/eur").minHeight(paid.height())).value();
 * }
 * }</pre>
 *
 * When a node fails, is silent or cannot prove its answer, a call goes on at the next node until {@link Builder#retryFor} is over. So a switch of the
 * master causes a delay, and no error. Every read may throw {@link UnavailableException} and {@link NotProvenException}.
 */
public final class BatonClient implements AutoCloseable {
  /** Far above the blocks that the network makes while a client tries, and a tenth of what the rules allow. */
  private static final int HEIGHTS_AHEAD = 10_000;
  private static final int BLOCKS_MAX = 1_000;
  private static final long FACTS_MS = 10_000;

  /** What is known of a transaction. */
  public enum State {
    /** It is in a block. Its receipt says whether it took effect. */
    DECIDED,
    /** A node has it, and it is in no block yet. */
    WAITING,
    /** No node that has answered has it. If it was submitted, submit it again. */
    UNKNOWN
  }

  /** What a signer needs of the chain. The ledger checks both again. */
  private record Facts(long rules, long height, long at) {}

  private final Genesis genesis;
  private final Nodes nodes;
  private final List<HttpClient> httpClients;
  private final Notices notices;
  private final SealedRecords sealedRecords;
  /** No state is accepted that is older than one that was returned before. */
  private final AtomicReference<Prover.State<?>> seen = new AtomicReference<>();
  private volatile Facts facts;

  private BatonClient(Builder given) {
    Ed25519.checkProvider();
    genesis = given.genesis;
    check(!given.nodes.isEmpty(), "nodes: give the address of at least one node");
    Trust trust = new Trust(genesis).with(given.notices, System.currentTimeMillis());
    check(trust.hasChanges(given.notices), "notices: a change of the members has no valid proof. Give all that members() has returned for this network");
    boolean hasTls = given.tls != null || given.context != null && given.context.clusters.get(0).urls().stream().anyMatch(url -> url.startsWith("https:"));
    // Each cluster has connections of its own, so that its token reaches none but its own nodes.
    var clients = new HashMap<List<?>, HttpClient>();
    List<Node> all = given.nodes.stream().map(text -> urlOf(text, hasTls)).distinct().map(url -> {
      Context.Cluster cluster = given.context == null ? null : given.context.clusterAt(url);
      boolean isPlain = Http.isPlainToOtherHost(url, given.proxy);
      check(given.token == null || !isPlain, "token: no token is sent to " + url + ", because others on the way could read it. Use https://");
      // An address that the context does not list gets its token only if it proves to be a node.
      boolean needsProof = cluster != null && given.token == null && !cluster.urls().contains(url);
      HttpClient http = clients.computeIfAbsent(java.util.Arrays.asList(cluster, needsProof),
          its -> Http.client(given.tls != null || cluster == null ? given.tls : NodeTrust.of(given.context, cluster, needsProof), given.proxy));
      Supplier<String> token = given.token != null ? given.token : () -> cluster == null || isPlain || needsProof && given.tls != null ? null : cluster.token();
      return new Node(url, http, token, genesis.suspectAfterMs);
    }).toList();
    httpClients = List.copyOf(clients.values());
    nodes = new Nodes(all, genesis, given.attemptMs, given.retryForMs);
    notices = new Notices(trust, nodes, Http.THREADS);
    sealedRecords = new SealedRecords(this, genesis.hash());
  }

  /** Begins a client that trusts only this document. */
  public static Builder builder(Genesis genesis) {
    return new Builder(genesis);
  }

  /** Begins a client with the nodes, the genesis, the trust and the tokens of a context. What the builder is given takes their place. */
  public static Builder builder(Context context) {
    Builder builder = new Builder(context.genesis()).nodes(context.clusters.stream().flatMap(cluster -> cluster.urls().stream()).toList());
    builder.context = context;
    return builder;
  }

  /**
   * Signs actions that all take effect or none, and returns when they are in a decided block that is on disk. The ledger executes a payer's reference
   * once. So the call can be repeated, from any process: it then returns the first receipt, with {@link Receipt#repeated()}.
   *
   * <p>The receipt of a new execution is the node's word, because its proof needs the next block. {@link #transaction} proves it.
   *
   * @param reference from your own books, such as the number of the order: 1 to 140 characters
   * @throws RefusedException if they took no effect; with the code {@code REFERENCE_USED} if other actions have used the reference
   * @throws OutcomeUnknownException if they were sent, and no answer says what came of them
   * @throws UnavailableException if this call has sent nothing
   */
  public Receipt execute(Signer signer, String reference, Action... actions) {
    return execute(signer, reference, List.of(actions));
  }

  /** The same for a list. */
  public Receipt execute(Signer signer, String reference, List<? extends Action> actions) {
    return execute(signer, prepared(signer, ActionCodec.given("reference", reference), actions), actions.size());
  }

  /** The same without a reference for the whole. After an unknown outcome, submit the exception's transaction: a second call would execute again. */
  public Receipt execute(Signer signer, Action... actions) {
    return execute(signer, prepared(signer, null, List.of(actions)), actions.length);
  }

  private Receipt execute(Signer signer, List<Action> actions, int given) {
    long deadline = nodes.deadline();
    SignedTransaction signed = sign(signer, actions, deadline);
    Action referenced = References.ofAll(actions);
    try {
      return References.forCaller(submit(signed, deadline), given, actions.size(), false);
    } catch (RefusedException refusal) {
      // In a repeat, another refusal may come first, such as that of a record which the first execution has changed.
      if (referenced == null || refusal.receipt().isEmpty() && !refusal.code().equals("TRANSACTION_REJECTED")) throw refusal;
      Receipt first;
      try {
        first = firstExecution(signer.account(), referenced, refusal);
      } catch (BatonException error) {
        throw new OutcomeUnknownException(signed, error);
      }
      if (first == null) throw refusal;
      return References.forCaller(first, given, actions.size(), true);
    }
  }

  /** Null if the reference was not executed with this content. */
  private Receipt firstExecution(Account signer, Action action, RefusedException refusal) {
    // API32: a node that is behind the refusal may lack the execution that has caused it.
    long height = refusal.receipt().map(Receipt::height)
        .orElseGet(() -> refusal.details().get("height") instanceof Long named && named >= 0 ? named : nodes.highest());
    Query.Reference used = read(Query.reference(References.payerOf(action, signer), References.of(action)).minHeight(height)).value().orElse(null);
    if (used == null || !References.isRepeat(used, action)) return null;
    try {
      // A payment has no data, and may have shared its transaction.
      if (action instanceof Action.Once) return transaction(used.transaction()).receipt();
    } catch (NotFoundException gone) {
      // The entry of the state proves the execution also without its block.
    }
    return new Receipt(used.transaction(), used.height(), used.index(), true, null, null, null, true);
  }

  /**
   * Only signs, for a program that stores a transaction before it submits it. The transaction can be executed within the next 10,000 blocks.
   *
   * @param reference as for {@link #execute(Signer, String, Action...)}, or null
   */
  public SignedTransaction sign(Signer signer, String reference, List<? extends Action> actions) {
    return sign(signer, prepared(signer, reference, actions), nodes.deadline());
  }

  private List<Action> prepared(Signer signer, String reference, List<? extends Action> actions) {
    Objects.requireNonNull(signer, "signer");
    return References.with(sealedRecords.sealedIn(actions, signer, reference == null ? null : ActionCodec.reference(reference)), reference);
  }

  private SignedTransaction sign(Signer signer, List<Action> actions, long deadline) {
    Facts known = facts;
    if (known == null || Node.now() - known.at > FACTS_MS) {
      facts = known = call(deadline, Stale.REFUSED, attempt -> {
        Value status = attempt.get("/v1/status");
        long rules = status.get("rules").isNull() ? 1 : status.get("rules").get("version").count();
        require(rules >= genesis.rules && status.get("height").count() <= Cbor.LARGEST - HEIGHTS_AHEAD, "its status does not fit genesis");
        return new Facts(rules, status.get("height").count(), Node.now());
      });
    }
    return SignedTransaction.sign(signer, genesis.network(), genesis.hash(), known.rules, Bytes.random(12), known.height + HEIGHTS_AHEAD, actions);
  }

  /**
   * Returns when the transaction is in a decided block that is on disk. A repetition gets the first receipt.
   *
   * @throws RefusedException if it took no effect; with the code {@code ALREADY_EXECUTED} if another transaction has executed its reference
   * @throws OutcomeUnknownException if no answer says what came of it
   */
  public Receipt submit(SignedTransaction transaction) {
    return submit(transaction, nodes.deadline());
  }

  private Receipt submit(SignedTransaction transaction, long deadline) {
    var mayHaveArrived = new AtomicBoolean(Http.resends());
    var lacksIds = new AtomicBoolean();
    Receipt receipt;
    try {
      receipt = call(deadline, Stale.HARMLESS, attempt -> {
        try {
          Receipt said = Receipt.fromJson(attempt.post("/v1/transactions", transaction.bytes()).get("receipt"));
          require(said.id().equals(transaction.id()), "the receipt is of another transaction");
          return said;
        } catch (UnavailableException | NotProvenException | NotFoundException error) {
          if (attempt.wasRepeated || !Node.wasNotSent(error)) mayHaveArrived.set(true);
          throw error;
        } catch (BatonException error) {
          if (attempt.wasRepeated) mayHaveArrived.set(true);
          if (!Refusal.CODES.contains(error.code())) throw error;
          Refusal refusal = Refusal.of(error);
          if (refusal.mayBeExecuted()) {
            lacksIds.set(true);
            throw error;
          }
          if (attempt.stale != null && !refusal.isFinal()) {
            throw new UnavailableException("STALE", "a node whose state may be stale refuses it. " + error.getMessage(), error);
          }
          throw new RefusedException(error.code(), error.getMessage().substring(error.code().length() + 2), error.details());
        }
      });
    } catch (BatonException error) {
      // An earlier attempt may have brought the transaction to a node that did not refuse it.
      boolean isUnknown = error instanceof RefusedException ? mayHaveArrived.get() && !Refusal.of(error).isFinal()
          : mayHaveArrived.get() || error instanceof UnavailableException || lacksIds.get();
      throw isUnknown ? new OutcomeUnknownException(transaction, error) : error;
    }
    if (!receipt.ok()) throw new RefusedException(receipt);
    return receipt;
  }

  /**
   * Answers a query from proven entries of the state. Only the next block certifies a change, so a read right after a write waits up to a second. The
   * answer is never older than one that this client has returned before.
   */
  public <T> Proven<T> read(Query<T> query) {
    Proven<T> answer = proven(query);
    var asset = query.assetIfEmpty(answer.value());
    if (asset != null && proven(asset).value().isEmpty()) throw new NotFoundException("NOT_FOUND", "there is no " + asset.path.replaceFirst("/", " "), Map.of());
    return answer;
  }

  private <T> Proven<T> proven(Query<T> query) {
    Prover.State<?> before = seen.get();
    return prove(query.allowsStale ? Stale.LAST_RESORT : Stale.REFUSED, (prover, attempt) -> {
      Prover.State<T> state = prover.query(query);
      long least = Math.max(query.minHeight, keptOf(before));
      require(state.height() >= least, "it is too old: the node proves the state of height " + state.height() + ", and height " + least + " is needed");
      boolean isRecent = query.maxAge == null || Duration.between(state.time(), Instant.now()).compareTo(query.maxAge) <= 0;
      require(isRecent, "it is too old: the node proves a state of " + state.time());
      seen.updateAndGet(known -> state.height() >= keptOf(known) ? new Prover.State<>(null, state.height(), state.time(), state.mark()) : known);
      return new Proven<>(state.value(), state.height(), state.time(), attempt.stale);
    });
  }

  /** RC5: the height of a state, or of the last block that is kept of it. */
  private long keptOf(Prover.State<?> state) {
    return state == null ? 0 : Math.min(state.height(), notices.trust().givenUpBy(state.mark()).map(Continuation::kept).orElse(Long.MAX_VALUE));
  }

  /**
   * A decided transaction with its receipt, proven.
   *
   * @throws NotFoundException if no node has it in a block
   */
  public Transaction transaction(String id) {
    ActionCodec.id("id", id);
    return prove(Stale.HARMLESS, (prover, attempt) -> prover.transaction(id));
  }

  /** Asks every node, because only some of them know what waits. Only {@link State#DECIDED} is proven. */
  public State state(String id) {
    try {
      transaction(id);
      return State.DECIDED;
    } catch (NotFoundException error) {
      if (!error.code().equals("NOT_FOUND")) throw error;
      return "waiting".equals(error.details().get("state")) ? State.WAITING : State.UNKNOWN;
    }
  }

  /**
   * What a transaction did: nothing if it was refused, and for an approval the actions of the proposal that it has executed. Only that case asks a node.
   *
   * @throws NotFoundException if no node keeps the block of the proposal
   */
  public List<Effect> effects(Transaction transaction) {
    if (!transaction.hasExecutedProposal()) return transaction.effects(proposal -> null);
    return prove(Stale.HARMLESS, (prover, attempt) -> transaction.effects(prover::named));
  }

  /**
   * A block with all its transactions, proven.
   *
   * @throws NotFoundException if no node has it
   */
  public Block block(long height) {
    check(height >= 1 && height <= Cbor.LARGEST, "height: must be from 1");
    return prove(Stale.HARMLESS, (prover, attempt) -> prover.block(height));
  }

  /**
   * Up to 1,000 blocks, proven. Both heights are included. For more, use {@link #follow(Checkpoint)}.
   *
   * @throws NotFoundException if no node has one of them
   */
  public List<Block> blocks(long from, long to) {
    check(from >= 1 && from <= to && to - from < BLOCKS_MAX && to <= Cbor.LARGEST, "from, to: must be 1 to 1,000 heights, from 1");
    var blocks = new ArrayList<Block>();
    while (from + blocks.size() <= to) blocks.addAll(prove(Stale.HARMLESS, (prover, attempt) -> prover.blocks(from + blocks.size(), to)));
    return List.copyOf(blocks);
  }

  /**
   * Up to 100 transactions that match, each proven. That the node shows all of them cannot be proven.
   *
   * @param before {@link Page#next()} of the page before, or null for the newest
   */
  public Page search(Filter filter, String before) {
    Objects.requireNonNull(filter, "filter");
    check(before == null || Prover.PLACE.matcher(before).matches(), "before: must be next() of a page");
    return prove(Stale.REFUSED, (prover, attempt) -> prover.search(filter, before));
  }

  /** The members at every height, proven. A node cannot hide a change that this client has seen, or that another of its nodes shows. */
  public Membership members() {
    notices.refresh();
    Trust trust = call(nodes.deadline(), Stale.REFUSED, notices::learnFrom);
    var sets = trust.members.sets().stream()
        .map(set -> new Membership.MemberSet(set.number(), set.from(), set.voters(), set.named(Standing.OBSERVER), set.named(Standing.FORMER)));
    return new Membership(sets.toList(), trust.lines());
  }

  /** Every block after the checkpoint, also future ones, each proven with all its transactions. So no node can leave one out. */
  public Subscription<Block> follow(Checkpoint after) {
    return blocksAfter(after, null);
  }

  /**
   * Every block after the checkpoint, with only the transactions that match. Each of these is proven, but a node can leave some out unnoticed. It may
   * also add approvals that have executed a proposal which does not match.
   */
  public Subscription<Block> follow(Checkpoint after, Filter filter) {
    return blocksAfter(after, Objects.requireNonNull(filter, "filter"));
  }

  private Subscription<Block> blocksAfter(Checkpoint after, Filter filter) {
    check(after.events == 0, "after: this checkpoint is inside a block, so it is for events()");
    return new Subscription<>(new BlockFeed(nodes, notices, after, filter), after, (fed, take) -> take.accept(fed.block(), fed.after()));
  }

  /** The events after the checkpoint whose topics begin with this text. They are taken from whole blocks, so no node can leave one out. */
  public Subscription<Event> events(Checkpoint after, String topicPrefix) {
    Objects.requireNonNull(topicPrefix, "topicPrefix");
    return new Subscription<>(new BlockFeed(nodes, notices, after, null), after, (fed, take) -> {
      List<Event> events = fed.block().transactions().stream().flatMap(transaction -> transaction.events().stream()).toList();
      for (int at = fed.block().height() == after.block.height() ? after.events : 0; at < events.size(); at++) {
        if (!events.get(at).topic().startsWith(topicPrefix)) continue;
        take.accept(events.get(at), at + 1 == events.size() ? fed.after() : new Checkpoint(fed.after().block, fed.after().hash, at + 1));
      }
    });
  }

  /** Publishes reading keys, and opens sealed records. */
  public SealedRecords sealedRecords() {
    return sealedRecords;
  }

  /** Ends the calls and subscriptions that run, and the connections. The outcome of a transaction that was on its way is unknown. */
  @Override
  public void close() {
    nodes.close();
    // This does not wait. Each call cancels its own requests, and so reports that the client is closed, not that a node has failed.
    httpClients.forEach(HttpClient::shutdown);
  }

  private <T> T prove(Stale stale, BiFunction<Prover, Nodes.Attempt, T> work) {
    long deadline = nodes.deadline();
    notices.refresh();
    return call(deadline, stale, attempt -> notices.verified(attempt, trust -> {
      attempt.heartbeatMs = trust.members.heartbeatMs();
      return work.apply(new Prover(trust, attempt), attempt);
    }));
  }

  private <T> T call(long deadline, Stale stale, Function<Nodes.Attempt, T> work) {
    return nodes.call(deadline, stale, attempt -> {
      try {
        T result = work.apply(attempt);
        FailoverLog.served(attempt.node);
        return result;
      } catch (BatonException error) {
        FailoverLog.left(attempt.node, error);
        throw error;
      }
    });
  }

  /** Without the paths of the API itself, which people copy with an address. What is before them belongs to a proxy. */
  private static String urlOf(String text, boolean hasTls) {
    String remedy = "nodes: give host:port, http://host:port or https://host/path, with an IPv6 address in brackets, and without a password";
    URI uri;
    try {
      uri = new URI(text.contains("://") ? text.strip() : (hasTls ? "https://" : "http://") + text.strip());
    } catch (URISyntaxException error) {
      throw new IllegalArgumentException(remedy);
    }
    String scheme = String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT);
    check(uri.getHost() != null && uri.getPort() <= 65_535 && uri.getRawUserInfo() == null && scheme.matches("https?"), remedy);
    return scheme + "://" + uri.getRawAuthority() + uri.getRawPath().replaceFirst("/+((v1|health|metrics)(/.*)?)?$", "");
  }

  /** The options of a client. Only {@link #nodes} is needed. */
  public static final class Builder {
    private final Genesis genesis;
    private List<String> nodes = List.of();
    private List<String> notices = List.of();
    private Context context;
    private Supplier<String> token;
    private SSLContext tls;
    private ProxySelector proxy;
    private long attemptMs = 5_000;
    private long retryForMs = 30_000;

    private Builder(Genesis genesis) {
      this.genesis = Objects.requireNonNull(genesis, "genesis");
    }

    /**
     * The nodes to ask, the preferred one first: {@code host:port} or {@code https://host:port}, also with the path of a reverse proxy. Any node passes a
     * transaction to its present master. The client talks to no other address, so name all nodes of your member.
     */
    public Builder nodes(String... addresses) {
      return nodes(List.of(addresses));
    }

    /** The same for a list. */
    public Builder nodes(Collection<String> addresses) {
      nodes = List.copyOf(addresses);
      return this;
    }

    /** For nodes that ask for a token. Each of the nodes gets it, so they need {@code https://} unless they are on this host. */
    public Builder token(String token) {
      String checked = Node.checkedToken(token);
      return token(() -> checked);
    }

    /** For a token that changes. The supplier is asked for each request, and must not block. */
    public Builder token(Supplier<String> token) {
      this.token = Objects.requireNonNull(token, "token");
      return this;
    }

    /** For nodes with TLS. Addresses without a scheme are then {@code https://}. */
    public Builder tls(SSLContext context) {
      tls = Objects.requireNonNull(context, "context");
      return this;
    }

    /** The same with the PEM file of the authority that has signed the nodes' certificates. */
    public Builder tls(Path authority) throws IOException {
      return tls(KeyFiles.tls(Objects.requireNonNull(authority, "authority"), null, null));
    }

    /**
     * The same for nodes that ask for a certificate of the client.
     *
     * @param authority null: the authorities that Java knows
     * @param key PKCS#8 in PEM
     */
    public Builder tls(Path authority, Path certificate, Path key) throws IOException {
      return tls(KeyFiles.tls(authority, Objects.requireNonNull(certificate, "certificate"), Objects.requireNonNull(key, "key")));
    }

    /**
     * Reaches the nodes through the HTTP proxies of this selector, such as {@code ProxySelector.of(address)}, or {@code ProxySelector.getDefault()} for
     * those of the JVM. Default: no proxy, whatever the JVM has.
     */
    public Builder proxy(ProxySelector selector) {
      proxy = Objects.requireNonNull(selector, "selector");
      return this;
    }

    /** {@link Membership#notices()} of an earlier run. The client then refuses blocks that only former members have signed, whatever its nodes hide. */
    public Builder notices(Collection<String> notices) {
      this.notices = List.copyOf(notices);
      return this;
    }

    /** The limit of one request, up to the last byte of its answer. Default: 5 s. A silent node is left long before that. */
    public Builder attemptTimeout(Duration limit) {
      attemptMs = millis("attemptTimeout", limit, 1);
      return this;
    }

    /** The limit of a call with all its attempts. The first attempt always has its whole time. Default: 30 s. */
    public Builder retryFor(Duration limit) {
      retryForMs = millis("retryFor", limit, 0);
      return this;
    }

    private static long millis(String name, Duration limit, long least) {
      Duration forEver = Duration.ofDays(36_500);
      check(limit.compareTo(Duration.ofMillis(least)) >= 0, name + ": must be at least " + least + " ms");
      return (limit.compareTo(forEver) > 0 ? forEver : limit).toMillis();
    }

    /**
     * Opens no connection yet.
     *
     * @throws IllegalStateException if this Java runtime cannot verify Ed25519
     */
    public BatonClient build() {
      return new BatonClient(this);
    }
  }
}
