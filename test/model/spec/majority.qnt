// -*- mode: Bluespec; -*-
/// The register of a cluster with arbiter nodes (MJ1): three nodes and the messages between them. What can happen, what
/// must hold, what must be reachable.
module majority {
  import register.* from "./register"

  var s: State
  /// The last step: the name of an action, its node, and the message or request. The replay reads it.
  type Step = { name: str, node: Node, message: Message, ask: Ask }
  var last: Step

  pure val COUNTERS = 14
  pure val GRANTS = 4
  pure val CRASHES = 3
  pure val WIPES = 2

  pure def named(name: str, node: Node): Step =
    { name: name, node: node, message: blank("", "", "", 0), ask: { kind: "", after: 0 } }

  // ---- Initial states ----

  pure def three(mutant: str, syncSet: Set[Node], first: ArbiterNode): State = {
    mutant: mutant, syncSet: syncSet, nodes: NODES.mapBy(n => { ...first, toldBy: NODES.exclude(Set(n)) }), wire: Set(), crashes: 0, wipes: 0,
    copies: NODES.mapBy(_ => { promised: first.promised, accepted: first.accepted }),
    votes: Set(), owed: NODES.mapBy(_ => 0), lost: Set(), met: Set(), ended: Set()
  }

  /// All nodes have the first grant, know that it is decided, and may be elected.
  pure def founded(mutant: str): State = {
    val grant = { ballot: 11, grants: [{ epoch: 1, node: "a" }], proven: true }
    val seated = three(mutant, NODES, { ...started(11, grant, 1), votingStatus: "seated", decided: grant })
    { ...seated, votes: NODES.map(n => { ballot: 11, node: n, grants: grant.grants }) }
  }

  /// Empty disks, and all nodes know it. `a` is the founder, and no other node joins.
  pure def unfounded(mutant: str): State = three(mutant, Set("a"), { ...started(0, NONE, 1), votingStatus: "fresh" })

  /// The first value is on the founder's disk and one other, and no node knows yet that it is decided.
  pure def halfFounded(mutant: str): State = {
    val asked = prepare(unfounded(mutant), "a", { kind: "found", after: 0 })
    val promised = Set("b", "c").fold(asked, (rest, n) => receive(rest, blank("prepare", "a", n, 11)))
    val proposed = Set("b", "c").fold(promised, (rest, n) => receive(rest, blank("promise", n, "a", 11)))
    val accept = proposed.wire.filter(r => r.kind == "accept" and r.to == "b")
    { ...accept.fold(proposed, (rest, r) => receive(rest, r)), wire: Set() }
  }

  action begin(from: State, name: str): bool = all { s' = from, last' = named(name, "") }
  action init = begin(founded(""), "founded")
  action empty = any { begin(unfounded(""), "unfounded"), begin(halfFounded(""), "halfFounded") }

  // ---- What can happen ----

  action does(after: State, what: Step): bool = all { s' = after, last' = what }

  /// True when the message still matters to its receiver.
  pure def isFresh(now: State, r: Message): bool = {
    val m = now.nodes.get(r.to)
    if (r.kind == "prepare") r.ballot > m.promised
    else if (r.kind == "accept") r.ballot >= m.promised
    else if (r.kind == "decided") r.accepted.ballot > m.decided.ballot
    else if (r.kind == "memory") m.votingStatus == "asking"
    else if (r.kind == "recall") now.nodes.get(r.from).votingStatus == "asking"
    else m.proposal.ballot == r.ballot
  }

  /// A message arrives and is removed.
  action arrive = {
    nondet r = s.wire.filter(r => isFresh(s, r)).oneOf()
    does(receive({ ...s, wire: s.wire.exclude(Set(r)) }, r), { ...named("arrive", r.to), message: r })
  }
  /// A late message, or one that will arrive again.
  action repeat = {
    nondet r = s.wire.oneOf()
    does(receive(s, r), { ...named("repeat", r.to), message: r })
  }

  pure def mayPropose(now: State, n: Node): bool =
    now.nodes.get(n).votingStatus != "asking" and now.nodes.get(n).counter < COUNTERS
  action proposing(n: Node, ask: Ask): bool = all {
    mayPropose(s, n), s.nodes.get(n).proposal.phase == "idle",
    does(prepare(s, n, ask), { ...named("ask", n), ask: ask })
  }
  action claiming = {
    nondet n = NODES.filter(n => s.nodes.get(n).decided.ballot > 0
      and s.nodes.get(n).decided.grants.length() < GRANTS).oneOf()
    proposing(n, { kind: "claim", after: s.nodes.get(n).decided.grants.length() })
  }
  action reading = {
    nondet n = NODES.oneOf()
    proposing(n, READ)
  }
  action founding = all {
    s.nodes.get("a").decided.ballot == 0, s.nodes.get("a").accepted.ballot == 0,
    proposing("a", { kind: "found", after: 0 })
  }

  pure def proposes(now: State, n: Node): bool = now.nodes.get(n).proposal.phase != "idle"
  /// The timeout of a round, or of the wait between rounds, has ended.
  action again = {
    nondet n = NODES.filter(n => proposes(s, n) and mayPropose(s, n)).oneOf()
    does(prepare(s, n, s.nodes.get(n).proposal.ask), named("again", n))
  }
  action givingUp = {
    nondet n = NODES.filter(n => proposes(s, n)).oneOf()
    does(ends(becomes(s, n, { ...s.nodes.get(n), proposal: IDLE }, Set()), n), named("giveUp", n))
  }

  action restarting = {
    nondet n = NODES.oneOf()
    all { s.crashes < CRASHES, does({ ...restart(s, n), crashes: s.crashes + 1 }, named("restart", n)) }
  }
  /// One at a time: the node that lost its disk before has its memory back.
  action wiping = {
    nondet n = NODES.filter(n => s.lost.subseteq(Set(n))).oneOf()
    all { s.wipes < WIPES, does({ ...wipe(s, n), wipes: s.wipes + 1 }, named("wipe", n)) }
  }
  /// The same applies to a copy that replaces a disk.
  action puttingBack = {
    nondet n = NODES.filter(n => s.lost.subseteq(Set(n)) and s.copies.get(n).accepted.ballot > 0).oneOf()
    all { s.wipes < WIPES, does({ ...putBack(s, n), wipes: s.wipes + 1 }, named("putBack", n)) }
  }
  /// A majority may not know what an old copy lacks. The guarantee that nothing is lost applies when all others have answered.
  action recalling = {
    nondet n = NODES.filter(n => s.nodes.get(n).votingStatus == "asking"
      and not(s.lost.contains(n) and mayVote(n, s.nodes.get(n)))).oneOf()
    does(recall(s, n), named("recall", n))
  }

  action step = any {
    arrive, arrive, arrive, arrive, arrive, arrive, arrive, arrive,
    repeat, claiming, claiming, reading, again, givingUp, restarting, wiping, puttingBack, recalling, recalling, recalling
  }
  action beginning = any {
    arrive, arrive, arrive, arrive, arrive, arrive, arrive, arrive,
    repeat, founding, founding, claiming, reading, again, restarting, wiping, recalling, recalling
  }

  /// The part of `step` in which nothing is lost: several nodes claim at the same time.
  action contending = any {
    arrive, arrive, arrive, arrive, arrive, arrive, arrive, arrive, repeat, claiming, claiming, again, restarting, recalling, recalling
  }

  /// The part of `step` in which old copies replace disks while the mastership changes.
  action restoring = any { arrive, arrive, arrive, arrive, arrive, claiming, claiming, again, puttingBack, puttingBack, recalling }

  // ---- What must hold ----

  val decided = s.votes.filter(v => isDecided(s, v.ballot))
  val known = NODES.map(n => s.nodes.get(n).decided).filter(d => d.ballot > 0)

  /// Two different values of one version are never decided.
  val oneValuePerVersion =
    decided.forall(v => decided.forall(w => v.grants.length() == w.grants.length() implies v.grants == w.grants))
  /// One token names one node, in all decided values and all that nodes consider decided.
  val oneTokenOneNode = {
    val grants = decided.map(v => lastOf(v.grants)).union(known.map(d => lastOf(d.grants)))
    grants.forall(g => grants.forall(h => g.epoch == h.epoch implies g.node == h.node))
  }
  /// Whichever nodes promise, a proposal builds on everything decided: a lost disk has not removed a decision.
  val decidedIsTakenUp = NODES.powerset().forall(some => {
    val held = some.map(n => s.nodes.get(n).accepted).filter(one => one.ballot > 0)
    val holders = some.filter(n => s.nodes.get(n).accepted.ballot > 0)
    val able = some.forall(n => s.nodes.get(n).votingStatus != "asking")
    val enough = holders.size() >= MAJORITY or some.size() == NODES.size()
    able and enough implies decided.forall(v => isPrefix(v.grants, highest(held).grants))
  })
  /// A value that a node considers decided was on the disks of a majority under that ballot.
  val knownIsDecided = known.forall(d => decided.exists(v => v.ballot == d.ballot and v.grants == d.grants))
  /// A promise to another node stays valid through crashes, and after a disk loss as soon as the node has its seat again.
  val promisesHold = NODES.forall(n => s.nodes.get(n).votingStatus == "seated" implies s.nodes.get(n).promised >= s.owed.get(n))
  /// No accepted ballot is above the promised one, and one ballot has one value.
  val votesKeepPromises = and {
    NODES.forall(n => s.nodes.get(n).accepted.ballot <= s.nodes.get(n).promised),
    s.votes.forall(v => s.votes.forall(w => v.ballot == w.ballot implies v.grants == w.grants))
  }

  // ---- What must be reachable ----

  /// A value on one disk is taken over and decided by a later ballot.
  val minorityTakenUp = decided.exists(v => s.votes.exists(w =>
    w.ballot < v.ballot and not(isDecided(s, w.ballot)) and w.grants == v.grants and w.node != "" and w.ballot % 10 != v.ballot % 10))
  /// A node that lost its disk has a value again.
  val wipedIsReseated = s.wipes > 0 and last.message.kind == "memory" and last.name == "arrive"
    and s.nodes.get(last.node).votingStatus == "seated"
  /// A disk that was put back to a state before a grant has that grant again.
  val putBackCatchesUp = s.wipes > 0 and last.message.kind == "memory" and last.name == "arrive"
    and s.nodes.get(last.node).accepted.grants.length() > 1 and not(s.lost.contains(last.node))
  /// A proposal that met a higher ballot finishes, and so does the other one.
  val rivalsBothEnd = s.met.exists(n => s.ended.contains(n)) and s.ended.size() >= 2
  /// Three grants, of three different nodes.
  val threeMasters = decided.exists(v => v.grants.indices().map(i => v.grants[i].node).size() == 3)
  /// Two disks are lost, one after the other, and the register still works.
  val twoDisksInTurn = s.wipes == 2 and s.lost == Set() and s.ended.size() > 0
    and NODES.forall(n => s.nodes.get(n).votingStatus == "seated")
  /// A vote for a finished ballot is still in transit.
  val lateVote = s.wire.exists(r => r.kind == "accepted" and s.nodes.get(r.to).proposal.phase == "accepting"
    and r.ballot < s.nodes.get(r.to).proposal.ballot)
  /// The cluster is founded after a node has lost its disk.
  val foundedAfterALoss = s.wipes > 0 and last.name == "arrive" and last.message.kind == "accepted"
    and decided.exists(v => v.grants.length() == 1 and v.ballot > 11)
}
