package baton.client;

import static baton.client.NotProvenException.require;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * MB1: the members from one change on, with all sets before it.
 *
 * @param hash of the change that made this set; of genesis for number 0
 * @param announcement what the header of height {@code from - 1} names
 * @param everyone also former members
 */
record Members(Members before, int number, String hash, long from, String announcement, SortedMap<String, Member> everyone, long heartbeatMs) {
  static final int MOST = 64;

  enum Standing { OBSERVER, VOTER, FORMER }

  /** MB8: a key that replaces lost owner keys. {@code ms} is the window of a claim, or the date until which the lost keys were valid. */
  record NewOwner(Account key, long ms) {}

  /** @param ownerKeys also replaced ones, because they prove old blocks */
  record Member(Standing standing, List<Account> ownerKeys, Map<String, Account> arbiters, NewOwner claim, List<NewOwner> replacements) {
    static Member of(Value json, Standing standing) {
      var arbiters = new HashMap<String, Account>();
      json.get("arbiter").orNull(one -> one.get("members").list(32, node -> arbiters.put(node.get("node").id(), node.get("key").key())));
      return new Member(standing, json.get("ownerKeys").list(8, Value::key), arbiters, null, List.of());
    }

    Member with(Standing standing, NewOwner claim) {
      return new Member(standing, ownerKeys, arbiters, claim, replacements);
    }
  }

  static Members founding(Value genesis, String hash) {
    var everyone = new TreeMap<String, Member>();
    genesis.get("clusters").ofSize(1, MOST).list(MOST, one -> everyone.put(one.get("cluster").id(), Member.of(one, Standing.VOTER)));
    genesis.get("authorityKeys").list(8, Value::key);
    return new Members(null, 0, hash, 1, null, everyone, genesis.get("heartbeatBlockMs").count());
  }

  /** A change is the CBOR of a JSON value, so its keys and hashes are text. */
  static Value readChange(byte[] executed) {
    return new Value(Cbor.decode(executed).plain(), true, "the change");
  }

  /** The set after a change. The voters have judged the rest of it, if the header that announces it is proven. */
  Members after(byte[] encoded, String genesis) {
    Value executed = readChange(encoded);
    Value change = executed.get("change");
    long height = executed.get("height").count();
    require(change.get("genesis").hash().equals(genesis), "the change is for another network");
    require(change.get("number").count() == number + 1 && change.get("previous").hash().equals(hash), "the change follows another one");
    require(height >= from && height < Cbor.LARGEST - 2, "the change before is not in force at its height");
    Value what = change.get("what");
    var next = new TreeMap<>(everyone);
    long heartbeat = heartbeatMs;
    switch (what.get("kind").text()) {
      case "policy" -> heartbeat = what.get("policy").get("heartbeatBlockMs").count();
      case "admit" -> {
        Member earlier = next.put(what.get("member").get("cluster").id(), Member.of(what.get("member"), Standing.OBSERVER));
        require(earlier == null && next.size() <= MOST, "the change admits a member that is known");
      }
      default -> next.put(what.get("cluster").id(), changed(everyone.get(what.get("cluster").id()), what, executed.get("time").count()));
    }
    String nextHash = Bytes.hash(Cbor.array("baton-change/1", Cbor.encode(change.plain())));
    return new Members(this, number + 1, nextHash, height + 2, Bytes.hash(encoded), next, heartbeat);
  }

  private static Member changed(Member member, Value what, long time) {
    require(member != null && member.standing != Standing.FORMER, "the change is about no member");
    return switch (what.get("kind").text()) {
      case "promote" -> member;
      case "activate" -> member.with(Standing.VOTER, member.claim);
      case "remove" -> member.with(Standing.FORMER, null);
      case "claim-owner" -> member.with(member.standing, new NewOwner(what.get("key").key(), what.get("windowMs").count()));
      case "keep-owner" -> member.with(member.standing, null);
      case "replace-owner" -> {
        require(member.claim != null, "nobody has claimed the owner key");
        var replacement = new NewOwner(member.claim.key, time + member.claim.ms);
        yield new Member(member.standing, plus(member.ownerKeys, replacement.key), member.arbiters, null, plus(member.replacements, replacement));
      }
      default -> throw new NotProvenException("a change of the members needs a newer library");
    };
  }

  static <T> List<T> plus(List<T> list, T item) {
    return Stream.concat(list.stream(), Stream.of(item)).toList();
  }

  /** The set that decides a height. */
  Members at(long height) {
    Members set = this;
    while (set.before != null && set.from > height) set = set.before;
    return set;
  }

  /** As a chain with this last block has them. */
  Members upTo(long tip) {
    return at(tip + 2);
  }

  /** Null unless the block before this height has executed a change. */
  String announcedAt(long height) {
    Members next = at(height + 1);
    return next.from == height + 1 ? next.announcement : null;
  }

  /** By number. */
  List<Members> sets() {
    var sets = new ArrayList<Members>();
    for (Members set = this; set != null; set = set.before) sets.add(set);
    Collections.reverse(sets);
    return sets;
  }

  List<String> named(Standing standing) {
    return everyone.keySet().stream().filter(name -> everyone.get(name).standing == standing).toList();
  }

  List<String> voters() {
    return named(Standing.VOTER);
  }

  List<Account> ownerKeys() {
    return everyone.values().stream().flatMap(member -> member.ownerKeys.stream()).toList();
  }

  int quorum() {
    return voters().size() * 2 / 3 + 1;
  }
}
