package baton.client;

import static baton.client.NotProvenException.require;

import baton.client.Members.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** ID1, MJ1: the keys of owners, arbiter nodes and the authority that follow from the members and from verified notices. Never changes once made. */
final class Keys {
  static final long YEAR_MS = 366 * 86_400_000L;
  private static final int NOTICE_CHARACTERS = 8 * 1024;

  /** It may have granted each member the tokens up to the listed one. */
  record Retired(Account key, List<Token> upTo) {}

  /** The new key of an owner, or of an arbiter node. */
  record Rotation(String member, String node, long sequence, Account from, Account to, long until) {}

  /** What an owner has signed about the authority's keys. {@code set}: the number of the set of members that decides it. */
  record Authority(long sequence, List<Account> keys, List<Retired> retired, long set) {}

  /** One of {@code rotation} and {@code authority} is null. */
  record Notice(String line, String member, Rotation rotation, Authority authority) {}

  private final Genesis genesis;
  private final Members members;
  private final boolean hasContinued;
  private final Map<String, List<Account>> owners = new HashMap<>();
  private final Map<String, List<Account>> rotated = new HashMap<>();
  /** Until when a replaced owner key may sign notices. */
  private final Map<Account, Long> ends = new HashMap<>();
  /** By member and node, the present key last. */
  private final Map<String, Map<String, List<Account>>> arbiters = new HashMap<>();
  private List<Account> authority;
  private List<Retired> retired = List.of();

  Keys(Genesis genesis, Members members, boolean hasContinued, List<Notice> notices) {
    this.genesis = genesis;
    this.members = members;
    this.hasContinued = hasContinued;
    authority = genesis.document.get("authorityKeys").list(8, Value::key);
    members.everyone().forEach((name, member) -> {
      owners.put(name, new ArrayList<>(member.ownerKeys()));
      rotated.put(name, new ArrayList<>());
      arbiters.put(name, new HashMap<>());
      member.arbiters().forEach((node, key) -> arbiters.get(name).put(node, new ArrayList<>(List.of(key))));
    });
    List<Rotation> rotations =
        notices.stream().map(Notice::rotation).filter(one -> one != null).sorted(Comparator.comparingLong(Rotation::sequence)).toList();
    for (Rotation one : rotations) if (isNext(one)) apply(one);
    members.everyone().forEach((name, member) -> endLostKeys(name, member, rotations));
    followAuthority(notices);
  }

  List<Account> ownersOf(String member) {
    require(owners.containsKey(member), "no known change admits " + member);
    return owners.get(member);
  }

  /** Empty if the authority is the member's arbiter. */
  Map<String, List<Account>> arbitersOf(String member) {
    ownersOf(member);
    return arbiters.get(member);
  }

  /** Also retired ones. */
  List<Account> everAuthority() {
    return Stream.concat(authority.stream(), retired.stream().map(Retired::key)).toList();
  }

  List<Account> mayGrant(Token token) {
    Stream<Retired> earlier = retired.stream().filter(one -> one.upTo.stream()
        .filter(last -> last.member().equals(token.member())).limit(1).anyMatch(last -> token.compareTo(last) <= 0));
    return Stream.concat(authority.stream(), earlier.map(Retired::key)).toList();
  }

  /** Null for a notice that no proof depends on, such as a revocation. */
  Notice verify(String line, long now) {
    require(line.length() <= NOTICE_CHARACTERS, "the notice is too long");
    Statement said = Statement.read(line);
    if (said.is("recorded-rotation")) return verifyRotation(line, said);
    if (!said.is("member-key") && !said.is("authority-keys")) return null;
    String member = said.boundTo(genesis).member();
    Account signer = said.signerAmong(ownersOf(member));
    require(now < ends.getOrDefault(signer, Long.MAX_VALUE), "the owner key that signed the notice was replaced");
    require(members.everyone().get(member).standing() != Members.Standing.FORMER, member + " is a former member");
    if (said.is("member-key")) {
      Rotation rotation = rotationIn(said, said.get("node").id(), 0);
      require(isNext(rotation), "it is not the next key of the arbiter node");
      return new Notice(line, member, rotation, null);
    }
    var change = new Authority(
        said.get("sequence").count(),
        said.get("keys").ofSize(1, 8).list(8, Value::key),
        said.get("retired").list(8, one -> new Retired(one.get("key").key(), one.get("upTo").list(Members.MOST, Token::of))),
        said.get("members").isNull() ? 0 : said.get("members").count());
    // MB44: otherwise a few members of a network that has grown could name a key, as two thirds of an earlier set.
    require(change.sequence > 0 && votersFor(change).contains(member) && votersFor(change).equals(members.voters()), "it is not by the present voters");
    return new Notice(line, member, null, change);
  }

  private Notice verifyRotation(String line, Statement recorded) {
    recorded.signerAmong(everAuthority());
    Statement said = Statement.read("owner-rotation", recorded.get("rotation").text()).boundTo(genesis);
    Rotation rotation = rotationIn(said, null, said.get("until").count());
    long windowMs = rotation.until - said.get("issuedAt").count();
    require(recorded.member().equals(said.member()) && genesis.network().equals(recorded.get("network").plain()), "it is recorded for another member");
    require(said.isSignedBy(rotation.from) && windowMs >= 0 && windowMs <= YEAR_MS && isNext(rotation), "it is not the next rotation of the owner key");
    return new Notice(line, rotation.member, rotation, null);
  }

  private static Rotation rotationIn(Statement said, String node, long until) {
    return new Rotation(said.member(), node, said.get("sequence").count(), said.get("from").key(), said.get("to").key(), until);
  }

  private boolean isNext(Rotation one) {
    if (!owners.containsKey(one.member)) return false;
    if (one.node != null) {
      List<Account> keys = arbiters.get(one.member).get(one.node);
      boolean isTaken = arbiters.get(one.member).values().stream().anyMatch(others -> others.contains(one.to));
      return keys != null && one.sequence == keys.size() && keys.getLast().equals(one.from) && !isTaken;
    }
    List<Account> ended = rotated.get(one.member);
    boolean isTaken = everAuthority().contains(one.to) || owners.values().stream().anyMatch(keys -> keys.contains(one.to));
    return one.sequence == ended.size() + 1 && owners.get(one.member).contains(one.from) && !ended.contains(one.from)
        && !one.from.equals(one.to) && (!isTaken || keysAfter(0).contains(one.to));
  }

  private void apply(Rotation one) {
    if (one.node != null) {
      arbiters.get(one.member).get(one.node).add(one.to);
      return;
    }
    owners.get(one.member).add(one.to);
    rotated.get(one.member).add(one.from);
    ends.merge(one.from, one.until, Math::min);
  }

  /** MB45: ends the keys that the other members have replaced, and every key that a rotation has made from them. */
  private void endLostKeys(String name, Member member, List<Rotation> rotations) {
    var replacements = member.replacements();
    for (int i = 0; i < replacements.size(); i++) {
      var kept = new HashSet<Account>();
      for (var later : replacements.subList(i, replacements.size())) kept.add(later.key());
      for (Rotation one : rotations) if (one.node == null && one.member.equals(name) && kept.contains(one.from)) kept.add(one.to);
      for (Account key : owners.get(name)) if (!kept.contains(key)) ends.merge(key, replacements.get(i).ms(), Math::min);
    }
  }

  private void followAuthority(List<Notice> notices) {
    var signers = new LinkedHashMap<Authority, Set<String>>();
    for (Notice one : notices) {
      if (one.authority == null || !votersFor(one.authority).contains(one.member)) continue;
      signers.computeIfAbsent(one.authority, change -> new HashSet<>()).add(one.member);
    }
    for (Authority change : signers.keySet().stream().sorted(Comparator.comparingLong(Authority::sequence)).toList()) {
      if (3 * signers.get(change).size() <= 2 * votersFor(change).size()) continue;
      List<Account> named = Stream.concat(change.keys.stream(), change.retired.stream().map(Retired::key)).toList();
      Set<Account> later = keysAfter(change.set);
      // ID4: an authority that owns a member could admit nodes.
      boolean namesOwner = owners.values().stream().flatMap(List::stream).anyMatch(key -> named.contains(key) && !later.contains(key));
      if (namesOwner || !named.containsAll(everAuthority())) continue;
      authority = change.keys;
      retired = change.retired;
    }
  }

  /** RC5: if the set is given up, a retired key must not come back, so the voters that are left stand for it. */
  private List<String> votersFor(Authority change) {
    if (change.set <= members.number()) return members.sets().get((int) change.set).voters();
    return hasContinued ? members.voters() : List.of();
  }

  /** The owner keys that the changes after this one have brought. */
  private Set<Account> keysAfter(long set) {
    var keys = new HashSet<>(members.ownerKeys());
    if (set <= members.number()) members.sets().get((int) set).ownerKeys().forEach(keys::remove);
    return keys;
  }
}
