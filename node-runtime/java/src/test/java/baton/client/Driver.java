package baton.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.logging.Logger;

/** Lets the tests of the project, which start the nodes, call this library: a line of JSON for each call and each result. Calls run at the same time. */
public final class Driver {
  private static final Map<Long, BatonClient> CLIENTS = new ConcurrentHashMap<>();
  private static final Map<Long, Subscription<?>> SUBSCRIPTIONS = new ConcurrentHashMap<>();
  /** What is behind {@code System.Logger} by default. */
  private static final Logger LOG = Logger.getLogger("baton.client");
  private static final List<String> LOGGED = new CopyOnWriteArrayList<>();

  private Driver() {}

  public static void main(String[] words) throws IOException {
    var out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);
    LOG.setFilter(record -> !LOGGED.add(record.getLevel() + " " + record.getMessage()));
    var threads = Executors.newCachedThreadPool();
    new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().map(line -> Json.parse(Bytes.utf8(line))).forEach(call -> threads.execute(() -> {
      long id = call.get("id").count();
      Object result;
      try {
        result = Map.of("id", id, "value", Optional.ofNullable(run(id, call.get("name").text(), call.get("on").count(), call.get("argument"))));
      } catch (Throwable error) {
        String code = error instanceof BatonException known ? known.code() : "";
        result = Map.of("id", id, "error", Map.of("type", error.getClass().getSimpleName(), "code", code, "message", error.toString()));
      }
      out.println(Shown.json(Shown.plain(result)));
    }));
    System.exit(0);
  }

  /** @param on the id of the call that has made the client or subscription */
  private static Object run(long id, String name, long on, Value given) throws IOException {
    BatonClient client = CLIENTS.get(on);
    switch (name) {
      case "open" -> CLIENTS.put(id, open(given));
      case "follow" -> SUBSCRIPTIONS.put(id, follow(client, given));
      case "close" -> {
        if (client != null) CLIENTS.remove(on).close();
        else SUBSCRIPTIONS.get(on).close();
      }
      case "take" -> {
        var taken = new ArrayList<>();
        Subscription<?> subscription = SUBSCRIPTIONS.get(on);
        for (var items = subscription.iterator(); taken.size() < given.count() && items.hasNext(); ) {
          taken.add(Map.of("item", items.next(), "checkpoint", subscription.checkpoint()));
        }
        return taken;
      }
      default -> {
        return call(client, name, given);
      }
    }
    return id;
  }

  private static Object call(BatonClient client, String name, Value given) throws IOException {
    return switch (name) {
      case "execute" -> {
        Signer signer = signerIn(given);
        List<Action> actions = given.get("actions").list(1_000, Shown::action);
        yield given.get("reference").isNull() ? client.execute(signer, actions.toArray(Action[]::new)) : client.execute(signer, given.get("reference").text(), actions);
      }
      case "read" -> {
        Query<?> query = Shown.query(given.get("path").text());
        if (!given.get("minHeight").isNull()) query = query.minHeight(given.get("minHeight").count());
        if (!given.get("maxAgeMs").isNull()) query = query.maxAge(Duration.ofMillis(given.get("maxAgeMs").count()));
        if (!given.get("allowStale").isNull()) query = query.allowStale();
        Proven<?> proven = client.read(query);
        yield new Proven<>(Shown.answer(given.get("path").text(), proven.value()), proven.height(), proven.time(), proven.stale());
      }
      case "records" -> listed(client.read(Query.records(given.get("of").text(), given.get("after").orNull(Value::text))).value());
      case "holdings" -> listed(client.read(Query.holdings(given.get("of").key(), given.get("after").orNull(Value::text))).value());
      case "publish" -> client.sealedRecords().publish(signerIn(given), readingKeyIn(given), given.get("label").orNull(Value::text));
      case "opened" -> client.sealedRecords().read(given.get("record").text(), readingKeyIn(given));
      case "reseal" -> client.sealedRecords().reseal(signerIn(given), given.get("record").text(), given.get("readers").list(64, Value::text), readingKeyIn(given));
      case "transaction" -> client.transaction(given.text());
      case "state" -> client.state(given.text());
      case "effects" -> client.effects(client.transaction(given.text()));
      case "block" -> client.block(given.count());
      case "blocks" -> client.blocks(given.get("from").count(), given.get("to").count());
      case "search" -> client.search(filter(given), given.get("before").orNull(Value::text));
      case "logged" -> List.copyOf(LOGGED);
      case "members" -> client.members();
      case "decode" -> given.list(Integer.MAX_VALUE, one -> ActionCodec.decode(Cbor.decode(one.bytes())));
      case "verify" -> given.list(Integer.MAX_VALUE, one -> Ed25519.verifies(one.at(0).bytes(), one.at(1).bytes(), one.at(2).bytes()));
      default -> throw new IllegalArgumentException(name);
    };
  }

  /** As pairs, because a JSON object would lose the order. */
  private static Object listed(Query.Listing<?> page) {
    return Map.of("entries", page.entries().entrySet().stream().map(one -> List.of(one.getKey(), one.getValue())).toList(), "next", Optional.ofNullable(page.next()));
  }

  private static Signer signerIn(Value given) throws IOException {
    return Signer.fromFile(Path.of(given.get("key").text()));
  }

  private static ReadingKey readingKeyIn(Value given) throws IOException {
    return ReadingKey.fromFile(Path.of(given.get("readingKey").text()));
  }

  private static BatonClient open(Value given) throws IOException {
    var builder = given.get("context").isNull()
        ? BatonClient.builder(Genesis.parse(Shown.json(given.get("genesis").plain())))
        : BatonClient.builder(Context.read(Path.of(given.get("context").text())));
    given.get("nodes").orNull(nodes -> builder.nodes(nodes.list(100, Value::text)));
    given.get("retryForMs").orNull(ms -> builder.retryFor(Duration.ofMillis(ms.count())));
    given.get("attemptMs").orNull(ms -> builder.attemptTimeout(Duration.ofMillis(ms.count())));
    given.get("token").orNull(token -> builder.token(token.text()));
    given.get("proxyPort").orNull(port -> builder.proxy(ProxySelector.of(new InetSocketAddress("127.0.0.1", (int) port.count()))));
    given.get("notices").orNull(lines -> builder.notices(lines.list(1_000, Value::text)));
    List<Path> tls = given.get("tls").isNull() ? Collections.emptyList() : given.get("tls").list(3, file -> Path.of(file.text()));
    if (tls.size() == 1) builder.tls(tls.get(0));
    if (tls.size() == 3) builder.tls(tls.get(0), tls.get(1), tls.get(2));
    return builder.build();
  }

  private static Subscription<?> follow(BatonClient client, Value given) {
    Checkpoint after = Checkpoint.parse(given.get("after").text());
    if (!given.get("topic").isNull()) return client.events(after, given.get("topic").text());
    return given.get("filter").isNull() ? client.follow(after) : client.follow(after, filter(given.get("filter")));
  }

  private static Filter filter(Value given) {
    if (!given.get("account").isNull()) return Filter.account(given.get("account").key());
    if (!given.get("sender").isNull()) return Filter.sender(given.get("sender").key());
    if (!given.get("writers").isNull()) return Filter.writersOf(given.get("writers").text());
    return given.get("key").isNull() ? Filter.topicPrefix(given.get("event").text()) : Filter.keyPrefix(given.get("key").text());
  }
}
