package baton.client;

import static baton.client.ActionCodec.assetName;
import static baton.client.ActionCodec.check;
import static baton.client.ActionCodec.id;
import static baton.client.ActionCodec.recordKey;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Function;

/**
 * A question about the present state, for {@link BatonClient#read}. The client computes the answer itself, from proven entries. An empty answer is
 * a proven absence.
 */
public final class Query<T> {
  final String path;
  final Function<Ledger, T> answer;
  final long minHeight;
  final Duration maxAge;
  final boolean allowsStale;

  private Query(String path, Function<Ledger, T> answer, long minHeight, Duration maxAge, boolean allowsStale) {
    this.path = path;
    this.answer = answer;
    this.minHeight = minHeight;
    this.maxAge = maxAge;
    this.allowsStale = allowsStale;
  }

  private static <T> Query<T> of(String path, Function<Ledger, T> answer) {
    return new Query<>(path, answer, 0, null, false);
  }

  private static <T> Query<Optional<T>> optional(String path, Function<Ledger, T> answer) {
    return of(path, answer.andThen(Optional::ofNullable));
  }

  /** Refuses a state from before this height, such as that of your own receipt. */
  public Query<T> minHeight(long height) {
    check(height >= 0, "minHeight: must not be negative");
    return new Query<>(path, answer, height, maxAge, allowsStale);
  }

  /** Refuses an older state, by this host's clock. An idle chain has a block only every {@code heartbeatBlockMs}. */
  public Query<T> maxAge(Duration age) {
    check(!age.isNegative(), "maxAge: must not be negative");
    return new Query<>(path, answer, minHeight, age, allowsStale);
  }

  /** If no node can know the present state, as when the chain has stalled, takes the answer of one that cannot. {@link Proven#stale()} then says so. */
  public Query<T> allowStale() {
    return new Query<>(path, answer, minHeight, maxAge, true);
  }

  /** How much of an asset the account has, in minor units. If there is no such asset, the read throws {@link NotFoundException}. */
  public static Query<Long> balance(Account account, String asset) {
    return of("balance/" + account.publicKey() + "/" + assetName(asset), ledger -> ledger.balance(account, asset));
  }

  /** For a balance of 0, the query of its asset; otherwise null. */
  Query<Optional<Asset>> assetIfEmpty(T value) {
    if (!path.startsWith("balance/") || !value.equals(0L)) return null;
    Query<Optional<Asset>> asset = asset(path.split("/", 3)[2]);
    return new Query<>(asset.path, asset.answer, minHeight, maxAge, allowsStale);
  }

  /** An asset, with its decimals. */
  public static Query<Optional<Asset>> asset(String asset) {
    return optional("asset/" + assetName(asset), ledger -> ledger.asset(asset));
  }

  /** Where a reference was executed. The payer is the account that pays, the member that issues, or else the key that signed. */
  public static Query<Optional<Reference>> reference(Party payer, String reference) {
    return optional("reference/" + Ledger.text(payer) + "/" + ActionCodec.reference(reference), ledger -> ledger.reference(payer, reference));
  }

  /** The present version of a record. */
  public static Query<Optional<Version>> record(String key) {
    return optional("record/" + recordKey(key), ledger -> ledger.record(key));
  }

  /**
   * One page of the records whose keys begin so, in the order of their keys. Each is proven, but a node could leave one out.
   *
   * @param after {@link Listing#next()} of the page before; null for the first page
   */
  public static Query<Listing<Version>> records(String prefix, String after) {
    Bytes.utf8(prefix);
    check(after == null || recordKey(after).startsWith(prefix), "after: must be a key that begins with the prefix");
    return of(list("records", after) + prefix, ledger -> ledger.records(prefix, after));
  }

  /** One page of the assets that an account holds, with their balances. It is proven and continued as {@link #records} is. */
  public static Query<Listing<Long>> holdings(Account account, String after) {
    return of(list("holdings", after == null ? null : assetName(after)) + account.publicKey(), ledger -> ledger.holdings(account, after));
  }

  private static String list(String kind, String after) {
    return kind + (after == null ? "" : ";after=" + URLEncoder.encode(after, UTF_8).replace("+", "%20")) + "/";
  }

  /** The last 32 versions of a record. None can be missing, because each names the one before. */
  public static Query<History> history(String key) {
    return of("history/" + recordKey(key), ledger -> ledger.history(key));
  }

  /** The version of a record that a transaction has written, such as {@link History#next()}. */
  public static Query<Optional<Version>> version(String transaction, String key) {
    return optional("version/" + id("transaction", transaction) + "/" + recordKey(key), ledger -> ledger.version(transaction, key));
  }

  /** The last version of a record that was countersigned, and by which keys. */
  public static Query<Optional<Signatures>> signatures(String key) {
    return optional("signatures/" + recordKey(key), ledger -> ledger.signatures(key));
  }

  /** That version, if this key has countersigned it. */
  public static Query<Optional<Long>> signature(Account signer, String key) {
    return optional("signature/" + signer.publicKey() + "/" + recordKey(key), ledger -> ledger.signature(signer, key));
  }

  /** Who can replace a frozen writer of a record. */
  public static Query<Optional<Writers>> recovery(String key) {
    return optional("recovery/" + recordKey(key), ledger -> ledger.recovery(key));
  }

  /** The member for which a namespace was reserved. */
  public static Query<Optional<String>> namespace(String namespace) {
    check(!recordKey(namespace).contains("/"), "namespace: must have no /");
    return optional("namespace/" + namespace, ledger -> ledger.namespace(namespace));
  }

  /** A proposal that waits for approvals. */
  public static Query<Optional<Proposal>> proposal(String transaction) {
    return optional("proposal/" + id("transaction", transaction), ledger -> ledger.proposal(transaction));
  }

  /** The account's units of the network. */
  public static Query<Optional<Units>> units(Account account) {
    return optional("account/" + account.publicKey(), ledger -> ledger.units(account));
  }

  /** The members that a key belongs to. */
  public static Query<List<Admission>> admissions(Account key) {
    return of("key/" + key.publicKey(), ledger -> ledger.admissions(key));
  }

  /** The guardian of a key, and whether the key is frozen. */
  public static Query<Guarded> guardian(Account key) {
    return of("guardian/" + key.publicKey(), ledger -> ledger.guarded(key));
  }

  /** Whether a key mints. */
  public static Query<Minter> minter(Account key) {
    return of("minter/" + key.publicKey(), ledger -> ledger.minter(key));
  }

  /** A setting of the ledger. */
  public static Query<Long> setting(String name) {
    return of("setting/" + ActionCodec.setting(name), ledger -> ledger.setting(name));
  }

  /**
   * For an application of your own: the bytes under a key of the state.
   *
   * @param path a query of the application that reads this key
   */
  public static Query<Optional<byte[]>> entry(String path, String key) {
    Bytes.utf8(path + " " + key);
    check(!key.startsWith("sys/"), "key: the absence of an entry under sys/ cannot be proven");
    return optional(path, ledger -> ledger.bytes(key));
  }

  /** {@code issued}: how much exists. {@code decimals} and {@code recovery} are null unless the asset declares them. */
  public record Asset(long limit, long issued, Integer decimals, Writers recovery) {}

  /** The transaction that has executed a reference, and the action, without its payer. */
  public record Reference(String transaction, long height, int index, Instant time, Action action) {}

  /**
   * A version of a record, from 1.
   *
   * @param previous the transaction that wrote the version before; null for version 1
   * @param writers only in {@link Query#record}, and null there for a record from version 1 of the rules
   * @param sender the key that signed the transaction; null in {@link Query#record}
   */
  public record Version(long version, String value, String transaction, long height, String previous, Writers writers, Account sender) {}

  /** {@code next} is null at the end. A page may be short or empty before that. */
  public record Listing<T>(SequencedMap<String, T> entries, String next) {}

  /** The newest version first. {@code next}: the transaction with the next older one, or null. */
  public record History(List<Version> versions, String next) {}

  /** {@code more}: how many keys have signed besides the listed ones. */
  public record Signatures(long version, List<Account> keys, long more) {}

  /** The keys that have approved so far, the last height, and the actions. */
  public record Proposal(List<Account> approved, long until, List<Action> actions) {}

  /** {@code sequence}: the number for the next {@link Action.Transfer}. */
  public record Units(long balance, long sequence) {}

  /** An agent can sign for the member. */
  public record Admission(String member, boolean agent) {}

  /** {@code guardian} and {@code successor} may be null. {@code earlier}: the keys whose successor this key is. */
  public record Guarded(String guardian, boolean frozen, Account successor, List<Account> earlier) {}

  /** {@code replacedBy} may be null. */
  public record Minter(boolean mints, Account replacedBy) {}
}
