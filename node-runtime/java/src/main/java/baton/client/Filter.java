package baton.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.List;
import java.util.Objects;

/** Selects transactions for a search or a subscription. A node proves each one that it shows, but not that it shows all. */
public final class Filter {
  private final String name;
  private final String text;

  private Filter(String name, String text) {
    Bytes.utf8(Objects.requireNonNull(text, name));
    this.name = name;
    this.text = text;
  }

  /** Moves something from or to this account, names it, or makes it a writer. Also transactions that were refused. */
  public static Filter account(Account account) {
    return new Filter("account", account.publicKey());
  }

  /** Signed by this key. */
  public static Filter sender(Account sender) {
    return new Filter("sender", sender.publicKey());
  }

  /** Touches a record whose key begins with this text. */
  public static Filter keyPrefix(String prefix) {
    return new Filter("key", prefix);
  }

  /** Has given other writers to the record with exactly this key. */
  public static Filter writersOf(String key) {
    return new Filter("writers", key);
  }

  /** Has emitted an event whose topic begins with this text. */
  public static Filter topicPrefix(String prefix) {
    return new Filter("event", prefix);
  }

  boolean matches(Transaction transaction, List<Effect> effects) {
    return switch (name) {
      case "sender" -> transaction.sender().publicKey().equals(text);
      case "event" -> transaction.events().stream().anyMatch(event -> event.topic().startsWith(text));
      case "writers" -> effects.stream().map(Effect::action).anyMatch(action ->
          action instanceof Action.Give give && give.key().equals(text) || action instanceof Action.MoveRecord move && move.key().equals(text));
      default -> transaction.actions().stream().anyMatch(action -> names(action, transaction.sender()))
          || effects.stream().anyMatch(effect -> names(effect.action(), effect.signer()) || makesWriter(effect.action()));
    };
  }

  private boolean names(Action action, Account signer) {
    if (action instanceof Action.OfMembers) return false;
    ActionCodec named = ActionCodec.encode(action);
    if (name.equals("key")) return named.records.stream().anyMatch(key -> key.startsWith(text));
    return named.accounts.stream().anyMatch(account -> (account == null ? signer : account).publicKey().equals(text));
  }

  private boolean makesWriter(Action action) {
    return name.equals("account") && action instanceof Action.Give give && give.writers().parties().contains(Account.parse(text));
  }

  static String escaped(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  /** The parameter of the HTTP API. */
  @Override
  public String toString() {
    return name + "=" + escaped(text);
  }
}
