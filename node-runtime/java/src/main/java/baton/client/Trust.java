package baton.client;

import static baton.client.NotProvenException.require;

import baton.client.Credential.Master;
import baton.client.Header.Mark;
import baton.client.Header.Vote;
import baton.client.Keys.Notice;
import baton.client.Members.Standing;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Genesis, and the notices that were verified since. It judges headers (MB6, NW3). A further notice makes a new Trust. */
final class Trust {
  static final String CHANGE = "baton-change:v1:";
  static final String CONTINUATION = "baton-continuation:v1:";
  static final int CONTINUATIONS_MAX = 16;
  private static final int LINE_CHARACTERS = 1_900_000;
  /** For each member, so that no owner can use up the room of another. */
  private static final int NOTICES_MAX = 256;
  private static final int VERIFIED_MAX = 512;

  private record Change(String line, Mark mark) {}

  final Genesis genesis;
  final Members members;
  final List<Continuation> continuations;
  private final List<Change> changes;
  private final List<Notice> notices;
  private final Keys keys;
  /** Consecutive blocks name the same masters. */
  private final Map<Credential, Master> verified = new ConcurrentHashMap<>();

  Trust(Genesis genesis) {
    this(genesis, genesis.founders, List.of(), List.of(), List.of());
  }

  private Trust(Genesis genesis, Members members, List<Change> changes, List<Continuation> continuations, List<Notice> notices) {
    this.genesis = genesis;
    this.members = members;
    this.changes = changes;
    this.continuations = continuations;
    this.notices = notices;
    keys = new Keys(genesis, members, !continuations.isEmpty(), notices);
  }

  List<String> lines() {
    return Stream.of(notices.stream().map(Notice::line), changes.stream().map(Change::line), continuations.stream().map(Continuation::line))
        .flatMap(some -> some).toList();
  }

  Optional<Continuation> givenUpBy(Mark block) {
    return continuations.stream().filter(one -> one.givesUp(block)).findFirst();
  }

  /** Returns the header if more than two thirds of the voters of its height have decided it. */
  Header verify(Value said) {
    return verify(Header.read(said), members);
  }

  private Header verify(Header header, Members list) {
    var certificate = header.certificate();
    require(header.network().equals(genesis.network()), "the header is of another network");
    require(certificate.block().equals(header.hash()) && certificate.height() == header.height(), "the certificate is for another block");
    Members set = list.at(header.height());
    Map<String, Master> table = tableOf(header, set, list.announcedAt(header.height()));
    require(givenUpBy(header.mark()).isEmpty(), "block " + header.height() + " was rolled back");
    int counted = 0;
    String last = "";
    for (Vote vote : certificate.votes()) {
      Token token = vote.token();
      require(last.compareTo(token.member()) < 0, "the votes are not sorted");
      last = token.member();
      require(set.voters().contains(last), last + " is not a voter at this height");
      Master named = table.get(last);
      // NW3: a vote under a lower token is void.
      if (named != null && token.compareTo(named.token()) < 0) continue;
      Master master = named != null && named.token().equals(token) ? named : lateMaster(certificate.late(), token);
      require(Ed25519.verifies(master.key().bytes(), signedBytes(certificate, token), vote.signature()), "a signature of the certificate is wrong");
      counted++;
    }
    require(counted >= set.quorum(), counted + " votes count, but " + set.quorum() + " are needed");
    return header;
  }

  /** The masters that the header names. */
  private Map<String, Master> tableOf(Header header, Members set, String announced) {
    var table = new HashMap<String, Master>();
    String last = "";
    for (Credential credential : header.credentials()) {
      Master master = masterOf(credential);
      require(last.compareTo(master.token().member()) < 0, "the credentials are not sorted");
      last = master.token().member();
      require(set.voters().contains(last) || master.isRecovering() && set.named(Standing.OBSERVER).contains(last), last + " is not a voter at this height");
      table.put(last, master);
    }
    List<?> voters = set.voters().stream().map(member -> row(member, table.get(member))).toList();
    List<?> observers = set.named(Standing.OBSERVER).stream().filter(table::containsKey).map(member -> row(member, table.get(member))).toList();
    byte[] form = announced == null && observers.isEmpty()
        ? Cbor.array("baton-tokens/1", voters)
        : Cbor.array("baton-tokens/2", voters, observers, announced == null ? null : Bytes.fromHex(announced));
    require(Bytes.hash(form).equals(header.tokensHash()), "the members and credentials do not match the token table that the header names");
    return table;
  }

  private static List<Object> row(String member, Master master) {
    return master == null ? List.of(member, 0, 0, false) : List.of(member, master.token().generation(), master.token().epoch(), master.isRecovering());
  }

  /** No signature covers these credentials, and nodes keep a certificate with one that is not valid. Only a vote that needs it fails. */
  private Master lateMaster(List<Credential> late, Token token) {
    for (Credential credential : late) {
      try {
        if (credential.peek().token().equals(token)) return masterOf(credential);
      } catch (NotProvenException notValid) {
        continue;
      }
    }
    throw new NotProvenException("the vote of " + token.member() + " has no credential");
  }

  private Master masterOf(Credential credential) {
    if (verified.size() > VERIFIED_MAX) verified.clear();
    return verified.computeIfAbsent(credential, one -> one.verify(genesis, keys));
  }

  private byte[] signedBytes(Header.Certificate certificate, Token token) {
    var items = new ArrayList<Object>(List.of(genesis.isBound() ? "baton-vote/2" : "baton-vote/1", genesis.network()));
    if (genesis.isBound()) items.add(Bytes.fromHex(genesis.hash()));
    items.addAll(List.of(token.member(), token.generation(), token.epoch(), certificate.height(), certificate.round(), "precommit"));
    items.add(Bytes.fromHex(certificate.block()));
    return Cbor.encode(items);
  }

  /** A change of the members or a continuation, as read from its line. */
  private record OfChain(String line, Header header, byte[] change, Continuation continuation) {
    static OfChain read(String line) {
      require(line.length() <= LINE_CHARACTERS, "the notice is too long");
      Value proof = Cbor.decode(new Value(line.substring(line.indexOf(":v1:") + 4), true, "the notice").bytes());
      if (line.startsWith(CHANGE)) return new OfChain(line, Header.read(proof.ofSize(2, 2).at(1)), proof.at(0).bytes(), null);
      Continuation continuation = Continuation.read(line, proof);
      return new OfChain(line, continuation.first(), null, continuation);
    }

    long number() {
      return Members.readChange(change).get("change").get("number").count();
    }
  }

  static boolean isOfChain(String line) {
    return line.startsWith(CHANGE) || line.startsWith(CONTINUATION);
  }

  /**
   * Takes the lines that verify, from any source and in any order. Before each change of the members come all notices that are valid without it: the
   * change may need their keys, and may make them late.
   */
  Trust with(List<String> lines, long now) {
    return with(lines, now, Integer.MAX_VALUE);
  }

  /** @param falseMax it ends when more notices than this do not verify. No change follows then, which would make the others late */
  Trust with(List<String> lines, long now, int falseMax) {
    var ofOwners = new ArrayList<String>();
    var ofChain = new ArrayList<OfChain>();
    var known = new HashSet<>(lines());
    for (String line : lines) {
      if (!known.add(line)) continue;
      if (!isOfChain(line)) ofOwners.add(line);
      else tried(() -> ofChain.add(OfChain.read(line)));
    }
    // A continuation comes after the changes that it keeps, and before all others.
    ofChain.sort(Comparator.comparingLong((OfChain one) -> one.header.height()).thenComparing(one -> one.change == null));
    var refused = new HashSet<String>();
    Trust trust = withNotices(ofOwners, now, refused, falseMax);
    var failed = new HashSet<Boolean>();
    for (OfChain one : ofChain) {
      if (refused.size() > falseMax) break;
      boolean isChange = one.change != null;
      if (failed.contains(isChange)) continue;
      try {
        Trust next = isChange ? trust.withChange(one) : trust.withContinuation(one.continuation);
        if (next != trust) trust = next.withNotices(ofOwners, now, refused, falseMax);
      } catch (NotProvenException notValid) {
        // Each costs many signatures, and no later change can follow.
        failed.add(isChange);
      }
    }
    return trust;
  }

  /** Whether each change among the lines is one that this has proven, or has given up. */
  boolean hasChanges(List<String> lines) {
    List<Members> sets = members.sets();
    return lines.stream().filter(line -> line.startsWith(CHANGE)).allMatch(line -> tried(() -> {
      OfChain one = OfChain.read(line);
      boolean isSame = one.number() < sets.size() && Bytes.hash(one.change).equals(sets.get((int) one.number()).announcement());
      return isSame || givenUpBy(one.header.mark()).isPresent();
    }));
  }

  private static boolean tried(BooleanSupplier check) {
    try {
      return check.getAsBoolean();
    } catch (NotProvenException notValid) {
      return false;
    }
  }

  /** Removes from {@code left} what it has dealt with. A notice may bring the key that has signed an earlier one. */
  private Trust withNotices(List<String> left, long now, Set<String> refused, int falseMax) {
    Trust trust = this;
    for (Trust before = null; before != trust; ) {
      before = trust;
      for (var lines = left.iterator(); lines.hasNext() && refused.size() <= falseMax; ) {
        String line = lines.next();
        try {
          Notice notice = trust.keys.verify(line, now);
          boolean hasRoom = notice == null || trust.notices.stream().filter(one -> one.member().equals(notice.member())).count() < NOTICES_MAX;
          require(hasRoom, "the member has too many notices");
          lines.remove();
          refused.remove(line);
          if (notice != null) trust = new Trust(genesis, members, changes, continuations, Members.plus(trust.notices, notice));
        } catch (NotProvenException notYet) {
          refused.add(line);
        }
      }
    }
    return trust;
  }

  private Trust withChange(OfChain proof) {
    Mark mark = proof.header.mark();
    if (proof.number() <= members.number() || givenUpBy(mark).isPresent()) return this;
    Members next = members.after(proof.change, genesis.hash());
    // At this height the longer list still has the earlier voters, and expects the change in the header.
    require(proof.header.height() == next.from() - 1, "the header does not announce the change");
    verify(proof.header, next);
    return new Trust(genesis, next, Members.plus(changes, new Change(proof.line, mark)), continuations, notices);
  }

  private Trust withContinuation(Continuation added) {
    boolean isRepeat = continuations.stream().anyMatch(one -> one.first().hash().equals(added.first().hash()) || one.signers().containsAll(added.signers()));
    boolean hasRoom = continuations.size() < CONTINUATIONS_MAX || added.kept() >= continuations.get(0).kept();
    if (isRepeat || !hasRoom || givenUpBy(added.mark()).isPresent()) return this;
    Members kept = members.upTo(added.kept());
    Members set = kept.at(added.kept() + 1);
    require(added.signers().size() >= 2 * set.quorum() - set.voters().size(), "too few members have signed the continuation");
    List<Change> staying = changes.stream().takeWhile(change -> !added.givesUp(change.mark)).toList();
    // The voters of an early height may be few, or gone. They must not undo what later voters have decided.
    if (staying.size() < changes.size() || changes.stream().noneMatch(change -> change.mark.height() > added.kept())) {
      List<String> voters = members.voters();
      long signed = added.signers().stream().filter(signer -> voters.contains(signer.member())).count();
      require(signed >= Math.min(voters.size(), Math.max(2, (voters.size() - 1) / 3 + 1)), "too few of the present voters have signed the continuation");
    }
    verify(added.first(), kept);
    List<Continuation> all = Stream.concat(continuations.stream().filter(one -> !added.givesUp(one.mark())), Stream.of(added))
        .sorted(Comparator.comparingLong(Continuation::kept)).toList();
    return new Trust(genesis, members.sets().get(staying.size()), staying, all.subList(Math.max(0, all.size() - CONTINUATIONS_MAX), all.size()), notices);
  }
}
