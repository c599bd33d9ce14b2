// -*- mode: Bluespec; -*-
/// Registry, sync set, guard and recovery of one cluster as one state machine: what can happen, what must hold, what must be reachable.
module baton {
  import state.* from "./state"
  import registry.* from "./registry"
  import guard.* from "./guard"
  import recovery.* from "./recovery"

  var s: State
  /// The last step: the name of an action, its nodes, a number, and the decided request. The replay reads it.
  type Step = { name: str, node: Node, peer: Node, number: int, request: Request }
  var last: Step

  pure val NO_REQUEST: Request = { kind: "", epoch: 0, version: 0, node: "", life: 0, syncSet: Set() }
  pure def named(name: str, node: Node, peer: Node, number: int): Step =
    { name: name, node: node, peer: peer, number: number, request: NO_REQUEST }

  // ---- Initial states ----

  pure def newHost(promised: int): Host = {
    promised: promised, holder: "a", marked: false, crossed: 0, log: [], synced: 0,
    required: { epoch: 0, version: 0, syncSet: Set(), pending: Set() },
    role: "following", life: 1, known: 0, held: 0, acked: nobody(-1), told: nobody(0), asked: Set(), suspects: Set(),
    handed: Set(), handedAt: 0
  }

  /// Version 4: three nodes, then the founder's grant. The founder leads alone. The others know of the grant and are not attached.
  pure def founded(mutant: str): State = {
    val blank = {
      mutant: mutant,
      views: [{ epoch: 1, version: 4, master: "a", life: 1, syncSet: Set("a"), recovering: false, lastClean: NO_CLEAN }],
      hosts: NODES.mapBy(_ => newHost(1)), requests: Set(), acks: Set(), online: NODES, crashes: 0,
      peers: CLUSTERS.mapBy(_ => { knows: 0, said: 0 }), chain: [], forming: -1, released: Set(), truth: [], truthFrom: 1
    }
    lead(blank, "a", newHost(1), { epoch: 1, version: 4, syncSet: Set("a"), pending: Set() })
  }

  /// `b` has become the standby: attached, caught up, added, recorded, shown.
  pure def withStandby(mutant: str): State = {
    val attached = attach(founded(mutant), "b", "a")
    val caughtUp = replicate(attached, "b", "a")
    val asked = add(acknowledge(caughtUp, { from: "b", to: "a", epoch: 1, length: 1 }), "b", "a")
    val recorded = asked.requests.fold(asked, (rest, r) => decide(rest, r))
    shown(recorded, "a", now(recorded))
  }

  /// `a` was the whole sync set. `c` has recovered the cluster and made `b` its standby. `a` still runs, cut off from them.
  pure def predecessorUnseen(mutant: str): State = {
    val granted = decide({ ...founded(mutant), online: Set("b", "c") },
      { kind: "lost", epoch: 2, version: 4, node: "c", life: 1, syncSet: Set() })
    val led = learn(learn(granted, "c", now(granted)), "b", now(granted))
    val caughtUp = replicate(attach(handOver(led, "b", "c"), "b", "c"), "b", "c")
    val asked = add(acknowledge(caughtUp, { from: "b", to: "c", epoch: 2, length: 1 }), "b", "c")
    val recorded = asked.requests.fold(asked, (rest, r) => decide(rest, r))
    shown(recorded, "c", now(recorded))
  }

  /// The same, but the others cast their votes for block 1 before they acknowledged epoch 2, and counted them
  /// afterwards. So H is 1, and the old master has voted at H+1.
  pure def predecessorAhead(mutant: str): State = {
    val agreed = agree(predecessorUnseen(mutant), "c2")
    val decided = certify(CLUSTERS.fold(agreed, (rest, q) => acknowledgeEpoch(rest, q, 2)))
    val there = advance(decided, "a")
    val voted = write(there, "a", entry(there.hosts.get("a"), "vote", 2, 1))
    speak(place(voted, "a", settled(voted.hosts.get("a"))), "a")
  }

  /// Then the block of H+1 is decided as well. `c` knows of it, but its standby does not yet.
  pure def blockUnheld(mutant: str): State = {
    val decided = certify(agree(predecessorAhead(mutant), "c2"))
    advance(advance(decided, "c"), "c")
  }

  /// The old master that is ahead has heard of epoch 2, and has not yet shown its log when recovery ends without it.
  pure def predecessorOwes(mutant: str): State = {
    val ahead = predecessorAhead(mutant)
    learn(ahead, "a", grantOf(ahead, 2))
  }

  /// The sync set {a, b} is cut off from the registry, and `c` claims because the sync set is lost. `a` may still run.
  pure def syncSetLost(mutant: str): State = {
    val cut = { ...withStandby(mutant), online: Set("c") }
    val granted = decide(cut, { kind: "lost", epoch: 2, version: 5, node: "c", life: 1, syncSet: Set() })
    learn(granted, "c", now(granted))
  }

  action begin(from: State, name: str): bool = all { s' = from, last' = named(name, "", "", 0) }
  action init = any { begin(founded(""), "founded"), begin(withStandby(""), "withStandby") }
  action lost = any { begin(syncSetLost(""), "syncSetLost"), begin(predecessorUnseen(""), "predecessorUnseen") }
  action ahead = any {
    begin(predecessorAhead(""), "predecessorAhead"),
    begin(predecessorOwes(""), "predecessorOwes"),
    begin(blockUnheld(""), "blockUnheld")
  }

  // ---- What can happen ----

  action does(after: State, what: Step): bool = all { s' = after, last' = what }

  pure def kindOf(n: Node, v: View): str =
    if (v.master == n) "own" else if (v.syncSet.contains(n)) "silence" else "lost"
  /// A node that does not lead asks for the next epoch, based on what it knows of the registry, which may be outdated.
  action claiming(kinds: Set[str]): bool = {
    nondet n = NODES.filter(n => s.hosts.get(n).role == "following" and s.hosts.get(n).promised < EPOCHS).oneOf()
    nondet v = viewsOf(s).filter(v => v.epoch == s.hosts.get(n).promised and kinds.contains(kindOf(n, v))).oneOf()
    val r = { kind: kindOf(n, v), epoch: v.epoch + 1, version: v.version, node: n, life: s.hosts.get(n).life, syncSet: Set() }
    all {
      s.requests.size() < REQUESTS,
      not(s.requests.contains(r)),
      s' = { ...s, requests: s.requests.union(Set(r)) },
      last' = { ...named("runForElection", n, "", 0), request: r }
    }
  }
  action runForElection = claiming(Set("own", "silence", "lost"))

  action arrive = {
    nondet r = s.requests.oneOf()
    all { s' = decide(s, r), last' = { ...named("arrive", r.node, "", 0), request: r } }
  }

  /// A node hears of a higher epoch, or a master of a higher version of its own epoch. Old news may arrive late.
  pure def news(st: State, n: Node): Set[View] = {
    val h = st.hosts.get(n)
    viewsOf(st).filter(v => and {
      runs(h),
      or {
        v.epoch > h.promised and v == grantOf(st, v.epoch),
        v.epoch == h.promised and leads(h) and v.version > h.required.version
      },
      h.log.length() < LOG
    })
  }
  action hear = {
    nondet n = NODES.filter(n => news(s, n) != Set()).oneOf()
    nondet v = news(s, n).oneOf()
    does(if (v.epoch > s.hosts.get(n).promised) learn(s, n, v) else shown(s, n, v), named("hear", n, "", v.version))
  }

  /// Pairs of a follower and its master at one epoch.
  pure def pairs(st: State): Set[(Node, Node)] = tuples(NODES, NODES).filter(((n, m)) => and {
    n != m, leads(st.hosts.get(m)), st.hosts.get(n).role == "following", st.hosts.get(n).holder == m,
    st.hosts.get(n).promised == st.hosts.get(m).promised
  })
  pure def attached(st: State, n: Node, m: Node): bool = st.hosts.get(m).acked.get(n) >= 0

  pure def mayAttach(st: State, n: Node, m: Node): bool = not(attached(st, n, m)) and not(owesItsLog(st, n, st.hosts.get(n)))
  action attaching = {
    nondet p = pairs(s).filter(((n, m)) => mayAttach(s, n, m)).oneOf()
    does(attach(s, p._1, p._2), named("attach", p._1, p._2, 0))
  }
  action replicating = {
    nondet p = pairs(s).filter(((n, m)) => attached(s, n, m) and s.hosts.get(n).log != s.hosts.get(m).log).oneOf()
    does(replicate(s, p._1, p._2), named("replicate", p._1, p._2, 0))
  }
  action acknowledging = {
    nondet a = s.acks.filter(a => {
      val h = s.hosts.get(a.to)
      leads(h) and h.promised == a.epoch and h.acked.get(a.from) >= 0 and h.acked.get(a.from) < a.length
    }).oneOf()
    does(acknowledge(s, a), named("acknowledge", a.from, a.to, a.length))
  }

  action voting = {
    nondet n = NODES.filter(n => and {
      leads(s.hosts.get(n)), not(s.hosts.get(n).marked), s.hosts.get(n).log.length() < LOG,
      tip(s.hosts.get(n).log) < HEIGHTS, voteAt(s.hosts.get(n).log, tip(s.hosts.get(n).log) + 1) == 0
    }).oneOf()
    nondet value = VALUES.oneOf()
    val h = s.hosts.get(n)
    does(write(s, n, entry(h, "vote", tip(h.log) + 1, value)), named("vote", n, "", value))
  }
  action committing = {
    nondet n = NODES.filter(n => leads(s.hosts.get(n)) and s.hosts.get(n).synced < s.hosts.get(n).log.length()).oneOf()
    does(place(s, n, settled(s.hosts.get(n))), named("commit", n, "", 0))
  }
  action speaking = {
    nondet n = NODES.filter(n => sayable(s.hosts.get(n)) > 0 and speak(s, n).released != s.released).oneOf()
    does(speak(s, n), named("speak", n, "", sayable(s.hosts.get(n))))
  }

  action adding = {
    nondet p = pairs(s).filter(((n, m)) => {
      val h = s.hosts.get(m)
      h.asked == Set() and h.suspects == Set() and not(h.required.syncSet.contains(n)) and attached(s, n, m) and
        (if (s.mutant == "addedBeforeItHasTheLog") true else h.acked.get(n) == h.log.length())
    }).oneOf()
    does(add(s, p._1, p._2), named("add", p._1, p._2, 0))
  }
  action removing = {
    nondet m = NODES.filter(m => leads(s.hosts.get(m)) and s.hosts.get(m).asked == Set()).oneOf()
    nondet n = s.hosts.get(m).required.syncSet.exclude(Set(m)).oneOf()
    does(remove(s, n, m), named("remove", n, m, 0))
  }

  action breaking = {
    nondet p = pairs(s).filter(((n, m)) => attached(s, n, m)).oneOf()
    does(break(s, p._1, p._2), named("break", p._1, p._2, 0))
  }
  action crashing = {
    nondet n = NODES.filter(n => runs(s.hosts.get(n)) and s.crashes < CRASHES).oneOf()
    does(crash(s, n), named("crash", n, "", 0))
  }
  action restarting = {
    nondet n = NODES.filter(n => not(runs(s.hosts.get(n))) and s.hosts.get(n).log.length() < LOG).oneOf()
    does(restart(s, n), named("restart", n, "", 0))
  }
  action cutting = {
    nondet n = s.online.oneOf()
    does({ ...s, online: s.online.exclude(Set(n)) }, named("cut", n, "", 0))
  }
  action connecting = {
    nondet n = NODES.exclude(s.online).filter(n => runs(s.hosts.get(n))).oneOf()
    does({ ...s, online: s.online.union(Set(n)) }, named("connect", n, "", 0))
  }

  action acknowledgingEpoch = {
    nondet q = CLUSTERS.oneOf()
    nondet v = viewsOf(s).filter(v => v.recovering and v.epoch > s.peers.get(q).knows).oneOf()
    does(acknowledgeEpoch(s, q, v.epoch), named("acknowledgeEpoch", "", q, v.epoch))
  }
  action agreeing = {
    nondet q = CLUSTERS.filter(q => canAgree(s, q)).oneOf()
    does(agree(s, q), named("agree", "", q, 0))
  }
  action certifying = all { s.forming != -1, does(certify(s), named("certify", "", "", 0)) }
  action advancing = {
    nondet n = NODES.filter(n => and {
      leads(s.hosts.get(n)), tip(s.hosts.get(n).log) < s.chain.length(), s.hosts.get(n).log.length() < LOG
    }).oneOf()
    does(advance(s, n), named("advance", n, "", s.chain[tip(s.hosts.get(n).log)]))
  }
  action handingOver = {
    nondet p = pairs(s).filter(((n, m)) => owesItsLog(s, n, s.hosts.get(n)) and s.hosts.get(m).log.length() + 4 < LOG).oneOf()
    does(handOver(s, p._1, p._2), named("handOver", p._1, p._2, 0))
  }
  action endingRecovery = {
    nondet n = NODES.filter(n => mayEnd(s, n)).oneOf()
    does(endRecovery(s), named("endRecovery", n, "", if (endsByLog(s.hosts.get(n))) 1 else 0))
  }

  action step = any {
    runForElection, arrive, hear, attaching, replicating, acknowledging, voting, committing, speaking, adding, removing, breaking,
    crashing, restarting, cutting, connecting, acknowledgingEpoch, agreeing, certifying, advancing, handingOver, endingRecovery
  }

  /// The part of `step` in which a recovering cluster meets its old master. The founder does not hear of its successors
  /// while it leads, and no other node claims before recovery has ended.
  action unseen = any {
    {
      nondet n = NODES.filter(n => (n != "a" or not(leads(s.hosts.get("a")))) and news(s, n) != Set()).oneOf()
      nondet v = news(s, n).oneOf()
      does(if (v.epoch > s.hosts.get(n).promised) learn(s, n, v) else shown(s, n, v), named("hear", n, "", v.version))
    },
    replicating, acknowledging, voting, voting, committing, speaking, speaking, acknowledgingEpoch, agreeing, certifying, advancing, advancing,
    endingRecovery, all { not(now(s).recovering), any { runForElection, arrive } }
  }

  /// The part of `step` in which the sync set is never lost: switches, crashes, and changes of the sync set.
  action switching = any {
    claiming(Set("own", "silence")), arrive, hear, attaching, replicating, acknowledging, voting, committing, speaking, adding, removing,
    breaking, crashing, restarting
  }

  // ---- What must hold ----

  /// RG2: one holder per epoch, forever. Two nodes never lead in the same epoch.
  val oneHolderPerEpoch = and {
    viewsOf(s).forall(v => viewsOf(s).forall(w => v.epoch == w.epoch implies v.master == w.master)),
    NODES.forall(n => NODES.forall(m => n == m or not(leads(s.hosts.get(n)) and leads(s.hosts.get(m))
      and s.hosts.get(n).promised == s.hosts.get(m).promised)))
  }
  pure def successive(v: View, w: View): bool = w.version == v.version + 1
  /// RG1: versions have no gaps. An epoch rises by one at a time and never decreases.
  val tokensNeverFall = s.views.indices().forall(i => i == 0 or and {
    successive(s.views[i - 1], s.views[i]), s.views[i].epoch - s.views[i - 1].epoch >= 0, s.views[i].epoch - s.views[i - 1].epoch <= 1
  })
  /// EL5: no log has an entry above what its node promised, and the epochs in a log never decrease.
  val logsKeepPromises = NODES.forall(n => {
    val log = s.hosts.get(n).log
    log.indices().forall(i => log[i].epoch <= s.hosts.get(n).promised and (i == 0 or log[i - 1].epoch <= log[i].epoch))
  })
  /// RG2, RG6: a grant without the recovering mark goes to a node of the sync set.
  val cleanGrantsStayInTheSyncSet = s.views.indices().forall(i =>
    i == 0 or s.views[i].epoch == s.views[i - 1].epoch or s.views[i].recovering or
      s.views[i - 1].syncSet.contains(s.views[i].master))
  /// RG6: the recovering mark stays until the end of recovery is recorded.
  val theMarkStays = s.views.indices().forall(i =>
    i == 0 or s.views[i].epoch == s.views[i - 1].epoch or not(s.views[i - 1].recovering) or s.views[i].recovering)
  /// RG4: the required set of a master includes every node that the registry may elect.
  val requiredCoversRecorded = NODES.forall(n => {
    val h = s.hosts.get(n)
    leads(h) and now(s).epoch == h.promised implies now(s).syncSet.subseteq(h.required.syncSet.union(h.required.pending))
  })
  /// GU1: everything held is on the disk of every electable node.
  val heldIsOnEveryElectableNode = now(s).syncSet.forall(n => {
    val h = s.hosts.get(n)
    isPrefix(s.truth, prefix(h.log, h.synced))
  })
  /// GU1, GU3: a switch loses nothing that was held: what a master holds agrees with what was held before.
  val heldIsNeverLost = NODES.forall(n => {
    val h = s.hosts.get(n)
    leads(h) and h.promised >= s.truthFrom implies (isPrefix(sure(h), s.truth) or isPrefix(s.truth, sure(h)))
  })
  /// GU3: no follower is told to drop entries that it knows to be held. Across a recovering grant it gives them up first.
  val noTruncationBelowHeld = pairs(s).forall(((n, m)) => {
    val h = s.hosts.get(n)
    owesItsLog(s, n, h) or common(h.log, s.hosts.get(m).log) >= h.known
  })
  /// GU2, NW3: this cluster never releases two different votes for one height.
  val noTwoVotesAtOneHeight =
    s.released.forall(v => s.released.forall(w => v.height == w.height implies v.value == w.value))

  // ---- What must be reachable ----

  /// Three epochs, two crashes, and votes released under two epochs.
  val threeEpochsTwoCrashes = and {
    now(s).epoch >= 3, s.crashes >= 2, s.released.map(v => v.epoch).size() >= 2
  }
  /// Two nodes lead at once: the old master has not heard of its successor yet.
  val twoMastersAtOnce = NODES.filter(n => leads(s.hosts.get(n))).size() >= 2
  /// A lock survives a switch: one vote is released under two epochs.
  val oneVoteUnderTwoEpochs = s.released.exists(v => s.released.exists(w => v.height == w.height and v.epoch < w.epoch))
  /// An entry that was streamed but not held is dropped by the next epoch.
  val unheldIsDropped = NODES.exists(n => NODES.exists(m => {
    val h = s.hosts.get(m)
    leads(s.hosts.get(n)) and common(h.log, s.hosts.get(n).log) < h.log.length() and h.role == "following"
      and h.promised == s.hosts.get(n).promised and not(s.views.indices().exists(i => s.views[i].recovering))
  }))
  /// A request refers to an old version.
  val staleRequest = s.requests.exists(r => r.version < now(s).version)
  /// Recovery has ended by height, and the cluster votes again.
  val votesAfterRecovery = viewsOf(s).exists(v => v.recovering and s.released.exists(r => r.epoch >= v.epoch))
  /// Recovery ends early, by a log of the last clean sync set.
  val endsByHandedLog = last.name == "endRecovery" and last.number == 1
  val endsByTheHeight = last.name == "endRecovery" and last.number == 0
  /// The old master still votes after the recovering master was granted.
  val predecessorVotesUnseen =
    now(s).recovering and s.released.exists(v => v.epoch < now(s).epoch and v.height == s.chain.length() + 1 and s.chain.length() > 0)
  /// The recovering cluster switches again and keeps the recovering mark.
  val secondRecoveringEpoch = now(s).recovering and viewsOf(s).exists(v => v.recovering and v.epoch < now(s).epoch)
}
