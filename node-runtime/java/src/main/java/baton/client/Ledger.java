package baton.client;

import static baton.client.NotProvenException.require;

import baton.client.Query.*;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** API21: the queries of the built-in application, on proven entries alone. They read the same entries as those of the node, which proves these. */
final class Ledger {
  private static final int VERSIONS_MAX = 32;
  private static final int LISTED_ENTRIES = 100;
  private static final int LISTED_BYTES = 256 * 1024;
  private static final int PAGE_KEYS = 64;
  private static final int PAGES_MAX = 16;
  private static final int MANY = 64 * 1024;
  private static final long MEMBER_UNITS = 1_000_000_000_000L;

  private final Genesis genesis;
  /** Null: proven to be absent. */
  private final Map<String, byte[]> entries;
  private final Function<String, Transaction> executed;

  Ledger(Genesis genesis, Map<String, byte[]> entries, Function<String, Transaction> executed) {
    this.genesis = genesis;
    this.entries = entries;
    this.executed = executed;
  }

  static String text(Party party) {
    return party instanceof Account account ? account.publicKey() : party.toString();
  }

  byte[] bytes(String key) {
    require(entries.containsKey(key), "it lacks the entry " + key);
    return entries.get(key);
  }

  private <T> T entry(String key, Function<Value, T> read) {
    return bytes(key) == null ? null : read.apply(Cbor.decode(bytes(key)));
  }

  private Long count(String key) {
    return entry(key, stored -> stored.at(0).count());
  }

  long balance(Account account, String asset) {
    Long balance = count("b/" + account.publicKey() + "/" + asset);
    return balance == null ? 0 : balance;
  }

  Asset asset(String asset) {
    return entry("e/" + asset, stored -> new Asset(
        stored.at(0).count(), stored.at(1).count(), stored.at(2).orNull(one -> one.upTo(14)), stored.at(3).orNull(one -> ActionCodec.writers(one, 0))));
  }

  /** A key that has taken the place of lost keys also has their references. */
  Reference reference(Party payer, String reference) {
    var parties = new ArrayList<>(List.of(payer));
    Guarded guarded = payer instanceof Account key ? storedGuarded(key) : null;
    if (guarded != null) parties.addAll(guarded.earlier());
    for (Party party : parties) {
      Reference used = entry("i/" + text(party) + "/" + reference, stored -> new Reference(stored.at(0).hash(), stored.at(1).count(),
          stored.at(2).upTo(Integer.MAX_VALUE), Instant.ofEpochMilli(stored.at(3).count()), ActionCodec.decode(stored.at(4))));
      if (used != null) return used;
    }
    return null;
  }

  Version record(String key) {
    return entry("r/" + key, stored -> new Version(stored.at(0).count(), stored.at(1).text(), stored.at(2).hash(), stored.at(3).count(),
        stored.at(4).orNull(Value::hash), stored.size() > 5 ? ActionCodec.writers(stored, 5) : null, null));
  }

  Query.Listing<Version> records(String prefix, String after) {
    return page("r/", prefix, after, this::record);
  }

  Query.Listing<Long> holdings(Account account, String after) {
    return page("b/" + account.publicKey() + "/", "", after, asset -> balance(account, asset) > 0 ? balance(account, asset) : null);
  }

  /** API35. {@code read} returns null for an entry that is not shown. */
  private <T> Query.Listing<T> page(String table, String prefix, String after, Function<String, T> read) {
    Comparator<String> order = Comparator.comparing(Bytes::utf8, Arrays::compareUnsigned);
    List<String> names = entries.keySet().stream().filter(key -> key.startsWith(table + prefix) && entries.get(key) != null)
        .map(key -> key.substring(table.length())).filter(name -> after == null || order.compare(name, after) > 0).sorted(order).toList();
    var listed = new LinkedHashMap<String, T>();
    int count = 0;
    int size = 0;
    for (String name : names) {
      listed.computeIfAbsent(name, read);
      size += bytes(table + name).length;
      if (++count == LISTED_ENTRIES || size >= LISTED_BYTES) return new Query.Listing<>(Collections.unmodifiableSequencedMap(listed), name);
    }
    return new Query.Listing<>(Collections.unmodifiableSequencedMap(listed), null);
  }

  History history(String key) {
    Version newest = record(key);
    var versions = new ArrayList<Version>();
    String next = newest == null ? null : newest.transaction();
    while (next != null && versions.size() < VERSIONS_MAX) {
      Version version = version(next, key);
      require(version != null && version.version() == newest.version() - versions.size(), "the receipts do not lead to each version of " + key);
      versions.add(version);
      next = version.previous();
    }
    return new History(List.copyOf(versions), next);
  }

  Version version(String id, String key) {
    Transaction transaction = executed.apply(id);
    for (Effect effect : transaction.effects(executed)) {
      if (effect.action() instanceof Action.Put put && put.key().equals(key) && Transaction.field(effect.data(), "version") instanceof Long version) {
        String previous = Transaction.field(effect.data(), "previous") instanceof String hash ? hash : null;
        return new Version(version, put.value(), id, transaction.height(), previous, null, transaction.sender());
      }
    }
    return null;
  }

  /** In the first page, {@code more} counts the keys that have signed after it was full. */
  private Signatures page(String key) {
    return entry(key, stored -> new Signatures(stored.at(0).count(), stored.at(1).list(PAGE_KEYS, Value::key), stored.size() > 2 ? stored.at(2).count() : 0));
  }

  Signatures signatures(String key) {
    Signatures first = page("s/" + key);
    if (first == null) return null;
    var keys = new ArrayList<>(first.keys());
    for (int number = 1; number < PAGES_MAX && (number - 1L) * PAGE_KEYS < first.more(); number++) {
      Signatures page = page("u/" + number + "/" + key);
      if (page != null && page.version() == first.version()) keys.addAll(page.keys());
    }
    keys.sort(Comparator.comparing(Account::publicKey));
    return new Signatures(first.version(), List.copyOf(keys), first.keys().size() + first.more() - keys.size());
  }

  Long signature(Account signer, String key) {
    Signatures first = page("s/" + key);
    if (first == null) return null;
    Long version = first.version();
    return first.keys().contains(signer) || first.more() > 0 && version.equals(count("t/" + signer.publicKey() + "/" + key)) ? version : null;
  }

  Writers recovery(String key) {
    return entry("v/" + key, stored -> ActionCodec.writers(stored, 0));
  }

  String namespace(String namespace) {
    return entry("n/" + namespace, stored -> stored.at(0).id());
  }

  Proposal proposal(String id) {
    return entry("p/" + id, stored -> new Proposal(stored.at(0).list(MANY, Value::key), stored.at(1).count(), stored.at(2).list(MANY, ActionCodec::decode)));
  }

  Units units(Account account) {
    return entry("a/" + account.publicKey(), stored -> new Units(stored.at(0).count(), stored.at(1).count()));
  }

  Guarded guarded(Account key) {
    Guarded stored = storedGuarded(key);
    if (stored != null) return stored;
    List<Admission> admissions = admissions(key);
    return new Guarded(admissions.size() == 1 ? admissions.get(0).member() : null, false, null, List.of());
  }

  private Guarded storedGuarded(Account key) {
    Guarded known = entry("g/" + key.publicKey(), stored ->
        new Guarded(stored.at(0).orNull(Value::id), stored.at(1).flag(), stored.at(2).orNull(Value::key), stored.at(3).list(MANY, Value::key)));
    // LE26: a key that has become an owner key is frozen no longer.
    boolean isOwnerKey = known != null && known.frozen() && changed() != null && mintsFor(key) != null;
    return isOwnerKey ? new Guarded(known.guardian(), false, null, known.earlier()) : known;
  }

  List<Admission> admissions(Account key) {
    String owner = founderOf(key) != null ? founderOf(key) : mintsFor(key);
    boolean owns = owner != null && minter(key).mints();
    List<Admission> stored = entry("k/" + key.publicKey(), all -> all.at(0).list(MANY, one -> new Admission(one.at(0).id(), one.at(1).flag())));
    var admissions = new ArrayList<>(stored == null ? List.of() : stored);
    Changed changed = admissions.isEmpty() ? null : changed();
    if (changed != null) admissions.removeIf(one -> !changed.voters.contains(one.member()) || one.agent() && (owns || changed.ended.contains(key)));
    if (owns) {
      admissions.removeIf(one -> one.member().equals(owner));
      admissions.add(new Admission(owner, true));
      admissions.sort(Comparator.comparing(Admission::member));
    }
    return List.copyOf(admissions);
  }

  Minter minter(Account key) {
    Minter stored = entry("m/" + key.publicKey(), one -> new Minter(one.at(0).isNull(), one.at(0).orNull(Value::key)));
    if (stored != null && !stored.mints()) return stored;
    Changed changed = changed();
    boolean isKnown = stored != null || founderOf(key) != null || changed != null && mintsFor(key) != null;
    return new Minter(isKnown && (changed == null || !changed.ended.contains(key)), null);
  }

  long setting(String name) {
    Long chosen = chosen(name);
    if (chosen != null) return chosen;
    long rules = genesis.rules;
    return switch (name) {
      case "unknown-keys", "format-1" -> 1;
      case "units" -> rules == 1 ? Cbor.LARGEST : rules == 2 ? 0 : genesis.founders.everyone().size() * MEMBER_UNITS;
      case "member-units" -> chosen("units") != null || rules < 3 ? Cbor.LARGEST : MEMBER_UNITS;
      default -> rules == 1 ? Cbor.LARGEST : 4L << 30;
    };
  }

  private Long chosen(String name) {
    Long stored = count("c/" + name);
    return stored != null ? stored : genesis.document.get("settings").orNull(all -> all.get(name).orNull(Value::count));
  }

  private String founderOf(Account key) {
    var founders = genesis.founders.everyone();
    return founders.keySet().stream().filter(member -> founders.get(member).ownerKeys().contains(key)).findFirst().orElse(null);
  }

  /** The member for which a key mints, or null. */
  private String mintsFor(Account key) {
    // LE13: before version 2 of the rules, a key without an entry has neither replaced a minter nor been replaced.
    if (bytes("sys/votes") == null && bytes("m/" + key.publicKey()) == null) return founderOf(key);
    require(bytes("sys/votes") != null, "it lacks the entry sys/votes");
    List<Value> minters = entry("sys/votes", votes -> votes.at(1).list(MANY, pair -> pair));
    return minters.stream().filter(pair -> pair.at(0).key().equals(key)).map(pair -> pair.at(1).id()).findFirst().orElse(null);
  }

  /** @param ended owner keys of former members, and lost ones */
  private record Changed(List<String> voters, List<Account> ended) {}

  /** Null while the members are those of genesis. */
  private Changed changed() {
    return entry("sys/votes", votes ->
        votes.at(4).plain() instanceof List ? new Changed(votes.at(4).list(MANY, Value::id), votes.at(6).list(MANY, Value::key)) : null);
  }
}
