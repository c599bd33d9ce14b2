package baton.client;

import static baton.client.NotProvenException.require;

import baton.client.Action.*;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Actions as {@code [kind, …items]}. Encoding checks each value, and notes what the action names and which rules it needs. The checks must be no stricter
 * than the ledger's decoder: decoding uses them, so one transaction would otherwise stop every subscription.
 */
final class ActionCodec {
  static final int ACTIONS_MAX = 1_000;
  static final Pattern ASSET = Pattern.compile("(?=.{1,128}$)[a-z0-9-]+/[\\w.-]+");
  static final List<String> SETTINGS = List.of("unknown-keys", "format-1", "units", "member-bytes", "unknown-bytes", "member-units");
  private static final Pattern CALL_NAME = Pattern.compile("[a-z][a-zA-Z0-9-]{0,63}");
  /** Controls, spaces other than the plain one, and the default ignorable characters, for which Java has no class. */
  private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}[\\p{Z}&&[^ ]]\\u034f\\u115f\\u1160\\u17b4\\u17b5\\u180b-\\u180f\\u2065\\u3164"
      + "\\ufe00-\\ufe0f\\uffa0\\ufff0-\\ufff8\\x{e0000}-\\x{e0fff}]");

  final List<Object> items = new ArrayList<>();
  final List<String> records = new ArrayList<>();
  /** Null stands for the key that signed first. */
  final List<Account> accounts = new ArrayList<>();
  /** The first version of the rules that has the action with these values. */
  int since = 2;
  /** Without the optional items at the end that have no value. */
  private int length;

  private ActionCodec() {}

  static List<?> encodeAll(List<? extends Action> actions) {
    return actions.stream().map(action -> encode(action).items).toList();
  }

  static ActionCodec encode(Action action) {
    var codec = new ActionCodec();
    codec.write(action);
    codec.items.subList(codec.length, codec.items.size()).clear();
    return codec;
  }

  private void write(Action action) {
    switch (action) {
      case Pay a -> item("pay").account("to", a.to()).number("amount", a.amount(), 1).assetOrNull(a.asset()).party(a.from()).later(a.reference());
      case Issue a -> item("issue").asset(a.asset()).account("to", a.to()).number("amount", a.amount(), 1).later(a.reference());
      case Redeem a -> item("redeem").asset(a.asset()).number("amount", a.amount(), 1).party(a.from()).later(a.reference());
      case Asset a -> item("asset").asset(a.asset()).number("limit", a.limit(), 0).later(decimals(a.decimals())).later(group(a.recovery()));
      case Put a -> item("put").record(a.key()).value(a.value()).versionOrNull(a.ifVersion());
      case Give a -> item("give").record(a.key()).writers(a.writers()).later(group(a.recovery()));
      case Countersign a -> item("countersign").record(a.key()).number("version", a.version(), 1);
      case Require a -> item("require").item(recordKey(a.key())).number("version", a.version(), 0);
      case Reserve a -> item("reserve").namespace(a.namespace()).member(a.member());
      case Once a -> item("once").since(3).item(given("reference", a.reference())).hash("content", a.content());
      case Admit a -> item("admit").member(a.member()).account("key", a.key()).item(a.agent());
      case Expel a -> item("expel").member(a.member()).account("key", a.key());
      case ReplaceMinter a -> item("replace-minter").account("to", a.to());
      case Set a -> item("set").item(setting(a.setting())).since(a.setting().equals("member-units") ? 3 : 2).number("value", a.value(), 0);
      case Freeze a -> item("freeze").since(3).account("key", a.key()).accountOrNull(a.successor());
      case Unfreeze a -> item("unfreeze").since(3).account("key", a.key());
      case Entrust a -> item("entrust").since(3).account("key", a.key()).memberOrNull(a.member());
      case MoveBalance a -> item("move-balance").since(3).account("from", a.from()).account("to", a.to()).assetOrNull(a.asset());
      case MoveRecord a -> item("move-record").since(3).record(a.key()).account("from", a.from()).account("to", a.to());
      case Propose a -> item("propose").proposed(a.actions()).number("until", a.until(), 0);
      case Approve a -> item("approve").hash("proposal", a.proposal());
      case Withdraw a -> item("withdraw").hash("proposal", a.proposal());
      case Call a -> item("call").since(4).item(matching("name", a.name(), CALL_NAME)).arguments(a.arguments());
      case Transfer a -> item("transfer").account("to", a.to()).number("amount", a.amount(), 1).number("sequence", a.sequence(), 0).accounts.add(null);
      case Mint a -> item("mint").account("to", a.to()).number("amount", a.amount(), 1);
      case Seal _, OfMembers _ -> throw new IllegalArgumentException(action + " cannot be signed");
      case null -> throw new IllegalArgumentException("null cannot be signed");
    }
  }

  /** An action that this library does not know whole must not pass for a harmless one. */
  static Action decode(Value a) {
    String kind = a.at(0).text();
    Action action = switch (kind) {
      case "pay" -> new Pay(a.at(1).key(), a.at(2).count(), a.at(3).orNull(Value::text), a.at(4).orNull(Value::key), a.at(5).orNull(Value::text));
      case "issue" -> new Issue(a.at(1).text(), a.at(2).key(), a.at(3).count(), a.at(4).orNull(Value::text));
      case "redeem" -> new Redeem(a.at(1).text(), a.at(2).count(), a.at(3).orNull(Value::key), a.at(4).orNull(Value::text));
      case "asset" -> new Asset(a.at(1).text(), a.at(2).count(), a.at(3).orNull(one -> one.upTo(14)), a.at(4).orNull(group -> writers(group, 0)));
      case "put" -> new Put(a.at(1).text(), a.at(2).text(), a.at(3).orNull(Value::count));
      case "give" -> new Give(a.at(1).text(), writers(a, 2), a.at(4).orNull(group -> writers(group, 0)));
      case "countersign" -> new Countersign(a.at(1).text(), a.at(2).count());
      case "require" -> new Require(a.at(1).text(), a.at(2).count());
      case "reserve" -> new Reserve(a.at(1).text(), a.at(2).id());
      case "once" -> new Once(a.at(1).text(), a.at(2).hash());
      case "admit" -> new Admit(a.at(1).id(), a.at(2).key(), a.at(3).flag());
      case "expel" -> new Expel(a.at(1).id(), a.at(2).key());
      case "replace-minter" -> new ReplaceMinter(a.at(1).key());
      case "set" -> new Set(a.at(1).text(), a.at(2).count());
      case "freeze" -> new Freeze(a.at(1).key(), a.at(2).orNull(Value::key));
      case "unfreeze" -> new Unfreeze(a.at(1).key());
      case "entrust" -> new Entrust(a.at(1).key(), a.at(2).orNull(Value::id));
      case "move-balance" -> new MoveBalance(a.at(1).key(), a.at(2).key(), a.at(3).orNull(Value::text));
      case "move-record" -> new MoveRecord(a.at(1).text(), a.at(2).key(), a.at(3).key());
      case "propose" -> new Propose(a.at(1).list(ACTIONS_MAX, ActionCodec::decode), a.at(2).count());
      case "approve" -> new Approve(a.at(1).hash());
      case "withdraw" -> new Withdraw(a.at(1).hash());
      case "call" -> new Call(a.at(1).text(), pairs(a.at(2)));
      case "transfer" -> new Transfer(a.at(1).key(), a.at(2).count(), a.at(3).count());
      case "mint" -> new Mint(a.at(1).key(), a.at(2).count());
      case "sign-change", "activate", "keep-owner", "replace-owner", "vote-application" -> new OfMembers(kind);
      default -> null;
    };
    require(action instanceof OfMembers || action != null && isEncodedAs(action, a), "only a newer library can read the action " + kind);
    return action;
  }

  private static boolean isEncodedAs(Action action, Value encoded) {
    try {
      return Arrays.equals(Cbor.encode(encode(action).items), Cbor.encode(encoded.plain()));
    } catch (IllegalArgumentException unknown) {
      return false;
    }
  }

  /** The parties at this place of the array, and the threshold after them. */
  static Writers writers(Value items, int at) {
    List<Party> parties = items.at(at).list(64, one -> one.plain() instanceof String ? new Party.Member(one.id()) : one.key());
    return new Writers(parties, items.at(at + 1).upTo(64));
  }

  private static Map<String, Object> pairs(Value list) {
    var arguments = new HashMap<String, Object>();
    list.list(64, pair -> arguments.put(pair.at(0).text(), pair.at(1).plain()));
    return arguments;
  }

  /** Two references that look the same must be the same, or a payment would run twice. */
  static String reference(String text) {
    check(given("reference", text).length() >= 1 && text.length() <= 140, "reference: must have 1 to 140 characters");
    check(text.equals(text.strip()), "reference: must have no space at its beginning or end");
    check(!INVISIBLE.matcher(text).find(), "reference: must have no invisible character but the plain space");
    check(Normalizer.isNormalized(text, Normalizer.Form.NFC), "reference: must have its accents composed (Unicode NFC)");
    return text;
  }

  static String recordKey(String key) {
    check(!given("key", key).isEmpty() && key.length() <= 256, "key: must have 1 to 256 characters");
    Bytes.utf8(key);
    return key;
  }

  static String assetName(String asset) {
    check(ASSET.matcher(given("asset", asset)).matches(), "asset: must be MEMBER/NAME, such as c1/eur");
    return asset;
  }

  static String id(String name, String hash) {
    check(Bytes.HASH.matcher(given(name, hash)).matches(), name + ": must be 64 lower-case hex digits");
    return hash;
  }

  static String setting(String name) {
    check(SETTINGS.contains(given("setting", name)), "setting: must be one of " + SETTINGS);
    return name;
  }

  static void check(boolean holds, String otherwise) {
    if (!holds) throw new IllegalArgumentException(otherwise);
  }

  static <T> T given(String name, T value) {
    check(value != null, name + ": must not be null");
    return value;
  }

  private static String matching(String name, String text, Pattern pattern) {
    check(pattern.matcher(given(name, text)).matches(), name + ": must match " + pattern);
    return text;
  }

  private static Integer decimals(Integer decimals) {
    check(decimals == null || decimals >= 0 && decimals <= 14, "decimals: must be from 0 to 14");
    return decimals;
  }

  private static List<?> group(Writers writers) {
    if (writers == null) return null;
    List<?> parties = writers.parties().stream().map(one -> one instanceof Account key ? key.bytes() : ((Party.Member) one).name()).toList();
    return List.of(parties, writers.threshold());
  }

  private ActionCodec item(Object item) {
    items.add(item);
    length = items.size();
    return this;
  }

  private ActionCodec since(int rules) {
    since = Math.max(since, rules);
    return this;
  }

  /** An item that version 3 has added: an action without it keeps its bytes. */
  private ActionCodec later(Object item) {
    if (item != null) return item(item).since(3);
    items.add(null);
    return this;
  }

  private ActionCodec number(String name, long number, long least) {
    check(number >= least && number <= Cbor.LARGEST, name + ": must be from " + least + " to " + Cbor.LARGEST);
    return item(number);
  }

  private ActionCodec versionOrNull(Long version) {
    return version == null ? item(null) : number("ifVersion", version, 0);
  }

  private ActionCodec account(String name, Account account) {
    return party(given(name, account));
  }

  private ActionCodec accountOrNull(Account account) {
    return account == null ? item(null) : party(account);
  }

  private ActionCodec party(Account account) {
    accounts.add(account);
    return item(account == null ? null : account.bytes());
  }

  private ActionCodec asset(String asset) {
    return item(assetName(asset));
  }

  private ActionCodec assetOrNull(String asset) {
    return asset == null ? item(null) : asset(asset);
  }

  private ActionCodec member(String member) {
    return item(matching("member", member, Value.NAME));
  }

  private ActionCodec memberOrNull(String member) {
    return member == null ? item(null) : member(member);
  }

  private ActionCodec record(String key) {
    records.add(recordKey(key));
    return item(key);
  }

  private ActionCodec value(String value) {
    check(Bytes.utf8(given("value", value)).length <= 32 * 1024, "value: must have at most 32 KiB");
    return item(value);
  }

  private ActionCodec namespace(String namespace) {
    check(!recordKey(namespace).contains("/"), "namespace: must have no /");
    return item(namespace);
  }

  private ActionCodec hash(String name, String hash) {
    return item(Bytes.fromHex(id(name, hash)));
  }

  private ActionCodec writers(Writers writers) {
    group(given("writers", writers)).forEach(this::item);
    return this;
  }

  private ActionCodec proposed(List<Action> actions) {
    check(!actions.isEmpty() && actions.size() <= ACTIONS_MAX, "actions: a proposal has 1 to " + ACTIONS_MAX);
    var encoded = new ArrayList<>();
    for (Action action : actions) {
      ActionCodec one = encode(action);
      Object kind = one.items.get(0);
      check(!List.of("propose", "approve", "withdraw", "call", "transfer", "mint").contains(kind), "actions: " + kind + " cannot be in a proposal");
      records.addAll(one.records);
      accounts.addAll(one.accounts);
      since(one.since);
      encoded.add(one.items);
    }
    return item(encoded);
  }

  private ActionCodec arguments(Map<String, ?> arguments) {
    check(arguments.size() <= 64, "arguments: must be at most 64");
    var pairs = new ArrayList<>();
    new TreeMap<String, Object>(arguments).forEach((name, value) -> {
      List<?> scalars = value instanceof List<?> list ? list : List.of(value);
      boolean arePlain = scalars.stream().allMatch(one -> one instanceof String || one instanceof Boolean || one instanceof Long || one instanceof Integer);
      check(arePlain && scalars.size() <= ACTIONS_MAX, "arguments: " + name + " must be a String, Long, Integer or Boolean, or a list of up to 1,000");
      pairs.add(List.of(matching("the name of an argument", name, CALL_NAME), value));
    });
    return item(pairs);
  }
}
