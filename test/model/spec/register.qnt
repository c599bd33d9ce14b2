// -*- mode: Bluespec; -*-
/// One arbiter node of a majority (MJ1): how it handles a message, a request, a timer, and a lost disk.
module register {
  type Node = str
  type Grant = { epoch: int, node: Node }

  /// A value and the ballot under which it was accepted; ballot 0 means none. A ballot is ten times its counter plus
  /// the number of its node. `proven`: the value has the signatures of its last grant.
  type Accepted = { ballot: int, grants: List[Grant], proven: bool }

  type Memory = { promised: int, accepted: Accepted }

  /// `read`, `found`, or `claim`. `after` is the number of grants that the claim builds on.
  type Ask = { kind: str, after: int }

  /// Fields that a kind does not use are 0, `NONE` or false.
  type Message = {
    kind: str, from: Node, to: Node, ballot: int, promised: int, accepted: Accepted, founding: bool, life: int
  }

  /// `phase` is `idle` when there is no proposal. Fields without a meaning in a phase are empty.
  type Proposal = {
    phase: str, ask: Ask, ballot: int, promises: Node -> Accepted, grants: List[Grant], proven: bool, needed: int, votes: Set[Node]
  }

  type ArbiterNode = {
    // On disk.
    promised: int, accepted: Accepted,
    // In memory.
    votingStatus: str, told: Node -> Memory, toldBy: Set[Node], life: int, counter: int, decided: Accepted, proposal: Proposal
  }

  type Vote = { ballot: int, node: Node, grants: List[Grant] }

  type State = {
    mutant: str,
    // The sync set of the first grant. Together with the grants, it determines which nodes may claim.
    syncSet: Set[Node],
    nodes: Node -> ArbiterNode,
    wire: Set[Message],
    crashes: int, wipes: int,
    // The disks at the beginning: one of them may replace the current disk.
    copies: Node -> Memory,
    // The remaining fields only observe. Values accepted on each disk, except undecided ones that were lost with it.
    votes: Set[Vote],
    // The highest ballot of another node that each node has promised.
    owed: Node -> int,
    // Nodes whose disk was lost or put back, and that have not asked all others since.
    lost: Set[Node],
    // Nodes whose proposal has met a higher ballot, and nodes that have finished a proposal.
    met: Set[Node], ended: Set[Node]
  }

  pure val NODES: Set[Node] = Set("a", "b", "c")
  pure val PLACES: Node -> int = Map("a" -> 1, "b" -> 2, "c" -> 3)
  pure val MAJORITY = 2
  pure val NONE: Accepted = { ballot: 0, grants: [], proven: false }
  pure val READ: Ask = { kind: "read", after: 0 }
  pure val IDLE: Proposal =
    { phase: "idle", ask: READ, ballot: 0, promises: Map(), grants: [], proven: false, needed: 0, votes: Set() }

  pure def max(a: int, b: int): int = if (a > b) a else b
  pure def counterOf(ballot: int): int = ballot / 10
  pure def highest(some: Set[Accepted]): Accepted = some.fold(NONE, (best, one) => if (one.ballot > best.ballot) one else best)
  /// Under the same ballot the value is the same, but only one of them may have the proof.
  pure def newest(some: Set[Accepted]): Accepted =
    some.fold(NONE, (best, one) => if (one.ballot > best.ballot or (one.ballot == best.ballot and one.proven)) one else best)
  pure def lowest(some: Set[Accepted]): Accepted =
    some.fold(NONE, (best, one) => if (best.ballot == 0 or one.ballot < best.ballot) one else best)
  pure def isPrefix(part: List[Grant], whole: List[Grant]): bool =
    part.length() <= whole.length() and whole.slice(0, part.length()) == part
  pure def lastOf(grants: List[Grant]): Grant = grants[grants.length() - 1]

  pure def blank(kind: str, n: Node, peer: Node, ballot: int): Message =
    { kind: kind, from: n, to: peer, ballot: ballot, promised: 0, accepted: NONE, founding: false, life: 0 }
  pure def toOthers(n: Node, message: Message): Set[Message] = NODES.exclude(Set(n)).map(peer => { ...message, to: peer })

  /// Replaces the state of a node after a step, and sends its messages.
  pure def becomes(s: State, n: Node, m: ArbiterNode, said: Set[Message]): State = {
    val vote = { ballot: m.accepted.ballot, node: n, grants: m.accepted.grants }
    val other = if (m.promised % 10 != PLACES.get(n)) m.promised else 0
    {
      ...s, nodes: s.nodes.set(n, m), wire: s.wire.union(said),
      votes: if (vote.ballot == 0) s.votes else s.votes.union(Set(vote)),
      owed: s.owed.set(n, max(s.owed.get(n), other))
    }
  }
  pure def ends(s: State, n: Node): State = { ...s, ended: s.ended.union(Set(n)) }

  // ---- The value ----

  /// RG2: the old master leaves the sync set when its mastership ends.
  pure def electable(s: State, grants: List[Grant]): Set[Node] =
    grants.indices().fold(s.syncSet, (able, i) =>
      if (i == 0) able else able.exclude(Set(grants[i - 1].node)).union(Set(grants[i].node)))

  /// What `core/mastership/registry` decides (RG1, RG2).
  pure def decideOver(s: State, n: Node, ask: Ask, grants: List[Grant]): List[Grant] =
    if (ask.kind == "claim" and ask.after == grants.length() and electable(s, grants).contains(n))
      grants.append({ epoch: grants.length() + 1, node: n })
    else grants

  // ---- Promises ----

  pure def prepare(s: State, n: Node, ask: Ask): State = {
    val m = s.nodes.get(n)
    val ballot = 10 * (m.counter + 1) + PLACES.get(n)
    val proposal = { ...IDLE, phase: "preparing", ask: ask, ballot: ballot, promises: Map(n -> m.accepted) }
    becomes(s, n, { ...m, promised: ballot, counter: m.counter + 1, proposal: proposal }, toOthers(n, blank("prepare", n, n, ballot)))
  }

  pure def onPrepare(s: State, r: Message): State = {
    val m = s.nodes.get(r.to)
    val back = blank("promise", r.to, r.from, r.ballot)
    if (m.votingStatus == "asking") s
    else if (r.ballot <= m.promised) becomes(s, r.to, m, Set({ ...back, kind: "refused", promised: m.promised }))
    else becomes(s, r.to, { ...m, promised: r.ballot, counter: max(m.counter, counterOf(r.ballot)) },
      Set({ ...back, accepted: m.accepted }))
  }

  pure def onPromise(s: State, r: Message): State = {
    val m = s.nodes.get(r.to)
    if (m.proposal.phase != "preparing" or m.proposal.ballot != r.ballot) s
    else {
      val promises = m.proposal.promises.put(r.from, r.accepted)
      val held = promises.keys().filter(peer => promises.get(peer).ballot > 0)
      val founded = if (s.mutant == "lostDiskVotes") held.size() > 0 and promises.keys().size() >= MAJORITY
        else held.size() >= MAJORITY
      val now = { ...m, proposal: { ...m.proposal, promises: promises } }
      if (founded or promises.keys().size() == NODES.size()) decide(s, r.to, now, founded) else becomes(s, r.to, now, Set())
    }
  }

  pure def decide(s: State, n: Node, m: ArbiterNode, founded: bool): State = {
    val p = m.proposal
    val held = p.promises.keys().map(peer => p.promises.get(peer)).filter(one => one.ballot > 0)
    val base = if (s.mutant == "lowestTakenUp") lowest(held) else highest(held)
    if (base.ballot == 0 and p.ask.kind != "found") ends(becomes(s, n, { ...m, proposal: IDLE }, Set()), n)
    else {
      val grants = if (base.ballot == 0) [{ epoch: 1, node: n }] else decideOver(s, n, p.ask, base.grants)
      // A token has only one grant, so any proof of it is valid.
      val known = m.decided.ballot > 0 and lastOf(m.decided.grants) == lastOf(grants)
      val proven = grants == base.grants and (base.proven or known)
      val same = p.promises.keys().filter(peer => p.promises.get(peer).ballot == base.ballot)
      if (grants == base.grants and same.size() >= MAJORITY and proven)
        ends(learn(s, n, { ...m, proposal: IDLE }, { ...base, proven: true }, Set()), n)
      else {
        val value = { ballot: p.ballot, grants: grants, proven: proven }
        val proposal = { ...p, phase: "accepting", promises: Map(), grants: grants, proven: proven,
          needed: if (founded) MAJORITY else NODES.size() }
        val said = toOthers(n, { ...blank("accept", n, n, p.ballot), accepted: value, founding: not(founded) })
        val now = { ...m, proposal: proposal }
        if (p.ballot < m.promised) becomes(s, n, now, said)
        else becomes(s, n, { ...now, promised: p.ballot, accepted: value, votingStatus: "seated" },
          said.union(Set(blank("accepted", n, n, p.ballot))))
      }
    }
  }

  // ---- Votes ----

  pure def onAccept(s: State, r: Message): State = {
    val m = s.nodes.get(r.to)
    val back = blank("accepted", r.to, r.from, r.ballot)
    val voteless = m.votingStatus == "fresh" and not(r.founding) and s.mutant != "lostDiskVotes"
    if (m.votingStatus == "asking" or voteless) s
    else if (r.ballot < m.promised and s.mutant != "acceptsBelowPromise")
      becomes(s, r.to, m, Set({ ...back, kind: "refused", promised: m.promised }))
    else becomes(s, r.to, { ...m, promised: r.ballot, accepted: r.accepted, votingStatus: "seated",
      counter: max(m.counter, counterOf(r.ballot)) }, Set(back))
  }

  pure def onAccepted(s: State, r: Message): State = {
    val m = s.nodes.get(r.to)
    val p = m.proposal
    if (p.phase != "accepting" or (p.ballot != r.ballot and s.mutant != "votesAddUp")) s
    else {
      val votes = p.votes.union(Set(r.from))
      val needed = if (s.mutant == "toldBeforeDecided") p.needed - 1 else p.needed
      if (votes.size() < needed) becomes(s, r.to, { ...m, proposal: { ...p, votes: votes } }, Set())
      else {
        val decided = { ballot: p.ballot, grants: p.grants, proven: true }
        val said = toOthers(r.to, { ...blank("decided", r.to, r.to, 0), accepted: decided })
        ends(learn(s, r.to, { ...m, proposal: IDLE }, decided, said), r.to)
      }
    }
  }

  /// A higher ballot was promised. If the refusal answers a repeated message, this may not be the case.
  pure def onRefused(s: State, r: Message): State = {
    val m = s.nodes.get(r.to)
    val p = m.proposal
    val seen = { ...m, counter: max(m.counter, counterOf(r.promised)) }
    val under = (p.phase == "preparing" or p.phase == "accepting") and p.ballot == r.ballot
    val answered = p.phase == "accepting" or p.promises.keys().contains(r.from)
    if (not(under) or (answered and r.promised <= r.ballot)) becomes(s, r.to, seen, Set())
    else { ...becomes(s, r.to, { ...seen, proposal: waiting(p) }, Set()), met: s.met.union(Set(r.to)) }
  }
  pure def waiting(p: Proposal): Proposal = { ...IDLE, phase: "waiting", ask: p.ask }

  // ---- Decisions ----

  pure def learn(s: State, n: Node, m: ArbiterNode, d: Accepted, said: Set[Message]): State =
    if (m.decided.ballot >= d.ballot) becomes(s, n, m, said)
    else {
      val kept = if (m.votingStatus == "asking") m else hold(m, d)
      becomes(s, n, { ...kept, decided: d, counter: max(m.counter, counterOf(d.ballot)) }, said)
    }
  pure def hold(m: ArbiterNode, d: Accepted): ArbiterNode =
    if (d.ballot == 0 or d.ballot < m.accepted.ballot) m
    else { ...m, promised: max(m.promised, d.ballot), accepted: d, votingStatus: "seated" }

  // ---- A node that has just started ----

  /// The disk is empty, or another node reports a ballot of this node that the disk does not have.
  pure def hasLostVotes(n: Node, m: ArbiterNode): bool = or {
    m.accepted.ballot == 0,
    m.told.keys().exists(peer => Set(m.told.get(peer).promised, m.told.get(peer).accepted.ballot).exists(ballot =>
      ballot % 10 == PLACES.get(n) and ballot > m.promised))
  }
  /// Nodes that have not answered do not count.
  pure def mayVote(n: Node, m: ArbiterNode): bool =
    m.votingStatus == "asking" and not(hasLostVotes(n, m)) and m.told.keys().size() + 1 >= MAJORITY

  /// On its timer, the node stops waiting for the nodes that have not answered, or asks them again.
  pure def recall(s: State, n: Node): State = {
    val m = s.nodes.get(n)
    val untold = toOthers(n, { ...blank("recall", n, n, 0), life: m.life }).filter(r => not(m.told.keys().contains(r.to)))
    if (mayVote(n, m)) takeSeat(s, n, m) else { ...s, wire: s.wire.union(untold) }
  }

  pure def onRecall(s: State, r: Message): State = {
    val m = s.nodes.get(r.to)
    val p = m.proposal
    val again = if (p.phase == "idle" or p.phase == "waiting") p else waiting(p)
    val memory = { ...blank("memory", r.to, r.from, 0), life: r.life, promised: m.promised, accepted: m.accepted }
    becomes(s, r.to, { ...m, proposal: again }, Set(memory))
  }

  pure def onMemory(s: State, r: Message): State = {
    val before = s.nodes.get(r.to)
    val m = { ...before, toldBy: before.toldBy.union(Set(r.from)) }
    val memory = { promised: r.promised, accepted: r.accepted }
    if (m.life != r.life) s
    else if (m.votingStatus == "fresh" or (m.votingStatus == "seated" and before.toldBy.contains(r.from))) becomes(s, r.to, m, Set())
    else if (m.votingStatus == "seated") becomes(s, r.to, takeOver(s, r.to, m, Set(memory)), Set())
    else {
      val now = { ...m, told: m.told.put(r.from, memory) }
      if (now.told.keys().size() < NODES.size() - 1) becomes(s, r.to, now, Set()) else takeSeat(s, r.to, now)
    }
  }

  pure def takeSeat(s: State, n: Node, m: ArbiterNode): State = {
    val memories = m.told.keys().map(peer => m.told.get(peer))
    val holders = memories.filter(one => one.accepted.ballot > 0).size()
    val now = takeOver(s, n, m, memories)
    val isFresh = now.accepted.ballot == 0 or (s.mutant == "oneHolderIsNoSeat" and m.accepted.ballot == 0 and holders < MAJORITY)
    val seated = if (isFresh) { ...now, votingStatus: "fresh", accepted: NONE } else { ...now, votingStatus: "seated" }
    becomes({ ...s, lost: s.lost.exclude(Set(n)) }, n, { ...seated, told: Map() }, Set())
  }

  /// Takes over values newer than its own, unless it has promised a higher ballot. If its disk has lost something, its
  /// promise does not limit this.
  pure def takeOver(s: State, n: Node, m: ArbiterNode, memories: Set[Memory]): ArbiterNode = {
    val promised = memories.fold(m.promised, (most, one) => max(most, one.promised))
    val floor = if (hasLostVotes(n, m)) 0 else m.promised
    val told = memories.map(one => one.accepted).filter(one => one.ballot > 0 and one.ballot >= floor)
    val choices = told.union(Set(m.accepted))
    val taken = if (s.mutant == "olderIsTaken") lowest(choices) else newest(choices)
    hold({ ...m, promised: promised, accepted: taken, counter: max(m.counter, counterOf(promised)) }, m.decided)
  }

  // ---- All messages ----

  pure def receive(s: State, r: Message): State =
    if (r.kind == "prepare") onPrepare(s, r)
    else if (r.kind == "promise") onPromise(s, r)
    else if (r.kind == "accept") onAccept(s, r)
    else if (r.kind == "accepted") onAccepted(s, r)
    else if (r.kind == "refused") onRefused(s, r)
    else if (r.kind == "decided") learn(s, r.to, s.nodes.get(r.to), r.accepted, Set())
    else if (r.kind == "recall") onRecall(s, r)
    else onMemory(s, r)

  /// A new process over this disk.
  pure def started(promised: int, accepted: Accepted, life: int): ArbiterNode = {
    promised: promised, accepted: accepted, votingStatus: "asking", told: Map(), toldBy: Set(),
    life: life, counter: counterOf(promised), decided: NONE, proposal: IDLE
  }

  pure def restart(s: State, n: Node): State = {
    val m = s.nodes.get(n)
    val promised = if (s.mutant == "promiseNotWritten") m.accepted.ballot else m.promised
    becomes(s, n, started(promised, m.accepted, m.life + 1), Set())
  }

  /// The process starts with an empty disk or an older copy. Undecided values that the disk accepted since then lose its vote.
  pure def wipe(s: State, n: Node): State = replaceDisk(s, n, { promised: 0, accepted: NONE })
  pure def putBack(s: State, n: Node): State = replaceDisk(s, n, s.copies.get(n))
  pure def replaceDisk(s: State, n: Node, disk: Memory): State = {
    val m = started(disk.promised, disk.accepted, s.nodes.get(n).life + 1)
    val votes = s.votes.filter(v => v.node != n or v.ballot <= disk.accepted.ballot or isDecided(s, v.ballot))
    val votesAtOnce = s.mutant == "lostDiskVotes" or s.mutant == "votesAtOnce"
    val begun = if (votesAtOnce) { ...m, votingStatus: if (disk.accepted.ballot == 0) "fresh" else "seated" } else m
    { ...becomes({ ...s, votes: votes }, n, begun, Set()), lost: s.lost.union(Set(n)) }
  }

  /// A majority had the value on disk at the same time.
  pure def isDecided(s: State, ballot: int): bool = s.votes.filter(v => v.ballot == ballot).size() >= MAJORITY
}
