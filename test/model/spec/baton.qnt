// -*- mode: Bluespec; -*-
/// Registry, sync set, guard, restart and recovery of one cluster as one state machine: what can happen, what must hold, what must be reachable.
module baton {
  import state.* from "./state"
  import registry.* from "./registry"
  import guard.* from "./guard"
  import restart.* from "./restart"
  import recovery.* from "./recovery"
  import passing.* from "./passing"
  import starts.* from "./starts"

  var s: State
  /// The last step: the name of an action, its nodes, a number, and the decided request. The replay reads it.
  type Step = { name: str, node: Node, peer: Node, number: int, request: Request }
  var last: Step

  pure val NO_REQUEST: Request = { kind: "", epoch: 0, version: 0, node: "", life: 0, syncSet: Set(), recover: false }
  pure def named(name: str, node: Node, peer: Node, number: int): Step =
    { name: name, node: node, peer: peer, number: number, request: NO_REQUEST }

  // ---- Initial states ----

  action begin(from: State, name: str): bool = all { s' = from, last' = named(name, "", "", 0) }
  action init = any { begin(founded(""), "founded"), begin(withStandby(""), "withStandby") }
  action lost = any { begin(syncSetLost(""), "syncSetLost"), begin(predecessorUnseen(""), "predecessorUnseen") }
  action ahead = any {
    begin(predecessorAhead(""), "predecessorAhead"),
    begin(predecessorOwes(""), "predecessorOwes"),
    begin(blockUnheld(""), "blockUnheld")
  }
  action copied = any {
    begin(bothCopied(""), "bothCopied"),
    begin(copiedAlone(""), "copiedAlone"),
    begin(additionOutlives(""), "additionOutlives"),
    begin(copiedBeforeItsGrant(""), "copiedBeforeItsGrant"),
    begin(copiedWithItsBarrier(""), "copiedWithItsBarrier"),
    begin(oldLogReadFirst(""), "oldLogReadFirst"),
    begin(endOnItsWay(""), "endOnItsWay"),
    begin(recoveryPutBack(""), "recoveryPutBack"),
    begin(ackOnItsWay(""), "ackOnItsWay")
  }
  action offered = any {
    begin(withStandby(""), "withStandby"),
    begin(withStandby(""), "withStandby"),
    begin(withTwoStandbys(""), "withTwoStandbys")
  }
  action passed = begin(passedUnacknowledged(""), "passedUnacknowledged")
  action prepared = any { copied, copied, copied, ahead }

  // ---- What can happen ----

  action does(after: State, what: Step): bool = all { s' = after, last' = what }

  action sends(r: Request, name: str, number: int): bool =
    does({ ...s, requests: s.requests.union(Set(r)) }, { ...named(name, r.node, "", number), request: r })

  /// A node asks for the next epoch. A leading master does so only if it has resumed its epoch.
  pure def mayClaim(h: Host): bool = h.promised < EPOCHS and (h.role == "following" or returns(h) or h.everyNode)
  /// `views`: what it may know of the registry. `recovers`: whether a master that is not current asks for a recovery.
  action claiming(views: Set[View], kinds: Set[str], recovers: Set[bool]): bool = {
    nondet n = NODES.filter(n => mayClaim(s.hosts.get(n))).oneOf()
    nondet v = views.filter(v => v.epoch == s.hosts.get(n).promised).oneOf()
    nondet recover = recovers.oneOf()
    val r = claimOf(s, n, v, recover)
    all { kinds.contains(r.kind), s.requests.size() < REQUESTS, not(s.requests.contains(r)), sends(r, "runForElection", 0) }
  }
  /// A claim of a node of the sync set that knows the newest version.
  action succeeding = claiming(Set(now(s)), Set("own", "silence"), Set(false))
  action runForElection = claiming(viewsOf(s), Set("own", "silence", "lost"), Bool)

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
        v.epoch == h.promised and isMaster(h) and v.version > h.required.version and not(h.everyNode),
        v == now(st) and v.epoch == h.promised and h.everyNode
      },
      h.log.length() < LOG
    })
  }
  action hearing(nodes: Set[Node]): bool = {
    nondet n = nodes.filter(n => news(s, n) != Set()).oneOf()
    nondet v = news(s, n).oneOf()
    does(if (v.epoch > s.hosts.get(n).promised) learn(s, n, v) else shown(s, n, v), named("hear", n, "", v.version))
  }
  action hear = hearing(NODES)

  /// A restarted follower hears the arbiter or other nodes, and none of them names a higher epoch.
  val unsure = NODES.filter(n => s.hosts.get(n).role == "following" and not(knowsItsEpoch(s, s.hosts.get(n))))
  action askingArbiter = {
    nondet n = unsure.filter(n => s.hosts.get(n).promised == now(s).epoch).oneOf()
    does(remind(s, n, NODES), named("remind", n, "", 0))
  }
  action askingPeer = {
    nondet n = unsure.oneOf()
    nondet peer = NODES.exclude(s.hosts.get(n).heard)
      .filter(o => runs(s.hosts.get(o)) and s.hosts.get(o).promised <= s.hosts.get(n).promised).oneOf()
    does(remind(s, n, Set(peer)), named("remind", n, peer, 0))
  }

  /// Pairs of a follower and its master at one epoch.
  pure def followers(st: State): Set[(Node, Node)] =
    NODES.map(n => (n, st.hosts.get(n).holder)).filter(((n, m)) => and {
      st.hosts.get(n).role == "following", isMaster(st.hosts.get(m)), st.hosts.get(n).promised == st.hosts.get(m).promised
    })
  /// Those whose master leads.
  pure def pairs(st: State): Set[(Node, Node)] = followers(st).filter(((_, m)) => leads(st.hosts.get(m)))

  pure def mayAttach(st: State, n: Node): bool = {
    val h = st.hosts.get(n)
    not(h.linked) and knowsItsEpoch(st, h) and not(owesItsLog(st, n, h))
  }
  action attaching = {
    nondet p = pairs(s).filter(((n, _)) => mayAttach(s, n)).oneOf()
    does(attach(s, p._1, p._2), named("attach", p._1, p._2, 0))
  }
  action showing = {
    nondet p = followers(s).filter(((n, m)) => returns(s.hosts.get(m)) and mayAttach(s, n)).oneOf()
    does(show(s, p._1, p._2), named("show", p._1, p._2, 0))
  }
  action leading = {
    nondet n = NODES.filter(n => and {
      returns(s.hosts.get(n)), awaited(n, s.hosts.get(n)) == Set(), s.hosts.get(n).log.length() < LOG
    }).oneOf()
    does(leadAfterReading(s, n), named("lead", n, "", 0))
  }
  action replicating = {
    nondet p = pairs(s).filter(((n, m)) => {
      val h = s.hosts.get(n)
      h.linked and (h.log != s.hosts.get(m).log or not(h.current))
    }).oneOf()
    does(replicate(s, p._1, p._2), named("replicate", p._1, p._2, 0))
  }
  action acknowledging = {
    nondet a = s.acks.filter(a => {
      val h = s.hosts.get(a.to)
      leads(h) and h.promised == a.epoch and h.acked.get(a.from) >= 0 and h.acked.get(a.from) < a.length
    }).oneOf()
    does(acknowledge(s, a), named("acknowledge", a.from, a.to, a.length))
  }

  pure def mayVote(h: Host): bool =
    leads(h) and not(h.marked) and h.log.length() < LOG and tip(h.log) < HEIGHTS and voteAt(h.log, tip(h.log) + 1) == 0
  action voting = {
    nondet n = NODES.filter(n => mayVote(s.hosts.get(n))).oneOf()
    nondet value = VALUES.oneOf()
    val h = s.hosts.get(n)
    does(write(s, n, entry(h, "vote", tip(h.log) + 1, value)), named("vote", n, "", value))
  }
  action offering = {
    nondet m = NODES.filter(m => mayVote(s.hosts.get(m))).oneOf()
    nondet n = onlyStandby(s, m).oneOf()
    nondet value = VALUES.oneOf()
    does(offer(s, m, n, value), named("offer", m, n, value))
  }
  action passingOn = {
    nondet o = s.offers.filter(o => mayPassOn(s, o)).oneOf()
    does(passOn(s, o), named("passOn", o.to, o.from, o.log.length()))
  }
  action committing = {
    nondet n = NODES.filter(n => leads(s.hosts.get(n)) and s.hosts.get(n).synced < s.hosts.get(n).log.length()).oneOf()
    does(commit(s, n), named("commit", n, "", 0))
  }
  action speaking = {
    nondet n = NODES.filter(n => sayable(s.hosts.get(n)) > 0 and speak(s, n).released != s.released).oneOf()
    does(speak(s, n), named("speak", n, "", sayable(s.hosts.get(n))))
  }

  /// The master may not know yet that the follower has died.
  action adding = {
    nondet p = tuples(NODES, NODES).filter(((n, m)) => {
      val h = s.hosts.get(m)
      leads(h) and mayReshape(h) and not(h.required.syncSet.contains(n)) and h.acked.get(n) >= 0 and
        (s.mutant == "addedBeforeItHasTheLog" or h.acked.get(n) == h.log.length())
    }).oneOf()
    does(add(s, p._1, p._2), named("add", p._1, p._2, 0))
  }
  action removing = {
    nondet m = NODES.filter(m => isMaster(s.hosts.get(m)) and s.hosts.get(m).asked == Set()).oneOf()
    nondet n = others(m, s.hosts.get(m)).exclude(s.hosts.get(m).suspects).oneOf()
    does(remove(s, n, m), named("remove", n, m, 0))
  }

  action breaking = {
    nondet p = tuples(NODES, NODES).filter(((n, m)) => s.hosts.get(m).acked.get(n) >= 0).oneOf()
    does(break(s, p._1, p._2), named("break", p._1, p._2, 0))
  }
  action crashing = {
    nondet n = NODES.filter(n => runs(s.hosts.get(n)) and s.crashes < CRASHES).oneOf()
    does(crash(s, n), named("crash", n, "", 0))
  }
  action restarting = {
    nondet n = NODES.filter(n => not(runs(s.hosts.get(n)))).oneOf()
    does(start(s, n), named("restart", n, "", 0))
  }
  action copying = {
    nondet n = NODES.filter(_ => s.putBacks.length() < PUT_BACKS).oneOf()
    nondet slot = SLOTS.oneOf()
    does(snapshot(s, n, slot), named("snapshot", n, "", slot))
  }
  /// A copy that equals its disk would only be a crash.
  action puttingBack = {
    nondet c = s.copies.filter(c => { ...c.host, life: 0 } != { ...dead(s.hosts.get(c.node)), life: 0 }).oneOf()
    all { s.putBacks.length() < PUT_BACKS, mayPutBack(s, c), does(putBack(s, c), named("putBack", c.node, "", c.slot)) }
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
    sends(endOf(s, n), "endRecovery", if (endsByLogs(s, s.hosts.get(n))) 1 else 0)
  }

  /// Makes an action rarer than the others.
  action oneIn(count: int): bool = {
    nondet drawn = 1.to(count).oneOf()
    drawn == 1
  }

  action step = any {
    runForElection, arrive, hear, askingArbiter, askingPeer, attaching, showing, leading, replicating, acknowledging, voting, committing,
    speaking, adding, removing, breaking, crashing, restarting, all { oneIn(3), any { copying, puttingBack } }, cutting, connecting,
    acknowledgingEpoch, agreeing, certifying, advancing, handingOver, endingRecovery
  }

  // ---- Parts of `step`, in which rare states are less rare ----

  /// A recovering cluster meets its old master. The founder does not hear of its successors while it leads, and no other
  /// node claims before recovery has ended.
  action unseen = any {
    hearing(NODES.filter(n => n != "a" or not(leads(s.hosts.get("a"))))),
    replicating, acknowledging, voting, voting, committing, speaking, speaking, acknowledgingEpoch, agreeing, certifying, advancing, advancing,
    endingRecovery, arrive, all { not(now(s).recovering), succeeding }
  }

  /// The sync set is never lost: switches, crashes, and changes of the sync set.
  action switching = any {
    claiming(viewsOf(s), Set("own", "silence"), Set(false)), arrive, hear, askingArbiter, attaching, showing, leading,
    replicating, acknowledging, voting, committing, speaking, adding, removing, breaking, crashing, restarting
  }

  /// What brings a restarted node to its next vote, as far as it needs only the other nodes.
  action comingBack = any {
    restarting, askingPeer, attaching, showing, leading, replicating, acknowledging, voting, committing, speaking, handingOver, endingRecovery
  }
  /// One disk is put back soon, and further ones rarely.
  action seldomPuttingBack = all { any { s.putBacks == [], oneIn(12) }, puttingBack }

  /// No node reaches the arbiter.
  action withoutArbiter = any { seldomPuttingBack, comingBack, comingBack }

  /// The nodes of the sync set reach the arbiter, but not each other.
  action apart = any {
    seldomPuttingBack, restarting, all { s.requests == Set(), succeeding }, arrive, hearing(now(s).syncSet), leading,
    all { oneIn(2), removing }, acknowledging, voting, committing, speaking, advancing, endingRecovery
  }

  /// Faults are rare, so that the cluster has time to return. The chain stands still, so only logs end a recovery.
  action restoring = any {
    all { oneIn(4), any { puttingBack, puttingBack, copying, crashing, runForElection, removing, cutting } },
    all { NODES.forall(n => not(leads(s.hosts.get(n))) or s.hosts.get(n).everyNode), oneIn(2), runForElection },
    arrive, hear, askingArbiter, adding, comingBack, comingBack, comingBack
  }

  // ---- With votes that a standby passes on ----

  /// Everything may happen. The chain moves often, because a cluster votes once at each height.
  action passingAmongAll = any {
    offering, offering, all { oneIn(3), passingOn }, replicating, any { agreeing, certifying, advancing }, step, step
  }

  /// A standby takes over or is added, while offers are on their way.
  action passingInSwitches = any {
    offering, offering, offering, passingOn, all { s.requests == Set(), oneIn(2), succeeding }, arrive, hear, attaching, replicating,
    acknowledging, voting, committing, speaking, adding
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
    leads(h) and now(s).epoch == h.promised implies now(s).syncSet.subseteq(others(n, h).union(Set(n)))
  })
  /// GU1: everything held is on the disk of every electable node, unless that disk was put back and its node is not current again.
  val heldIsOnEveryElectableNode = now(s).syncSet.exclude(s.old).forall(n => keeps(s, Set(n), s.truth))
  /// RG2: the disk that a put-back has spared stays in the sync set.
  val heldStaysInTheSyncSet = keeps(s, now(s).syncSet, s.truth)
  /// RG2: the master of the newest epoch leads only with everything that was held.
  val masterHasWhatIsHeld = NODES.forall(n => {
    val h = s.hosts.get(n)
    leads(h) and h.promised == now(s).epoch implies isPrefix(s.truth, h.log)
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
  /// Recovery ends early, by the logs of the mark.
  val endsByAllLogs = last.name == "endRecovery" and last.number == 1
  val endsByTheHeight = last.name == "endRecovery" and last.number == 0
  /// The old master still votes after the recovering master was granted.
  val predecessorVotesUnseen =
    now(s).recovering and s.released.exists(v => v.epoch < now(s).epoch and v.height == s.chain.length() + 1 and s.chain.length() > 0)
  /// The recovering cluster switches again and keeps the recovering mark.
  val secondRecoveringEpoch = now(s).recovering and viewsOf(s).exists(v => v.recovering and v.epoch < now(s).epoch)
  /// A vote is released with the help of a disk that was put back.
  val votesAfterPutBack = last.name == "speak" and
    s.putBacks.select(n => n == last.node or others(last.node, s.hosts.get(last.node)).contains(n)) != []
  /// A resumed master releases a vote with every node, before it has the next epoch.
  val votesWithEveryNode = last.name == "speak" and s.hosts.get(last.node).everyNode
  /// The disk of a returning master lacks held entries that a follower has.
  val readsWhatItLacks = followers(s).exists(((n, m)) =>
    returns(s.hosts.get(m)) and not(keeps(s, Set(m), s.truth)) and keeps(s, Set(n), s.truth))
  /// A returning master refuses a log of its required set, because neither log continues the other.
  val logIsNotShown = last.name == "show" and awaited(last.peer, s.hosts.get(last.peer)).contains(last.node)
  /// A returning master has read a log outside its required set.
  val readsOrdinaryNode = last.name == "show" and s.hosts.get(last.peer).had.get(last.node) >= 0 and
    not(others(last.peer, s.hosts.get(last.peer)).contains(last.node))
  /// A follower that has forgotten its promise could attach to the old master.
  val promiseForgotten = pairs(s).exists(((n, _)) => unsure.contains(n) and s.old.contains(n) and s.hosts.get(n).promised < now(s).epoch)
  /// A node that is not current gets a recovering grant, although it is in the sync set.
  val restartRecovers = last.name == "arrive" and last.request.recover and now(s).master == last.node and now(s).recovering
  /// A recovery ends by logs of which the first lacks a vote that a later one has.
  val endsWithAnOldLog = endsByAllLogs and {
    val read = s.hosts.get(last.node).log.select(e => e.kind == "read" and e.epoch > now(s).lastClean.epoch)
    read[0].value == 0 and read[read.length() - 1].value != 0
  }
  /// A recovery ends by a log that an earlier master has read.
  val endsByInheritedLog = endsByAllLogs and
    s.hosts.get(last.node).log.select(e => e.kind == "read" and e.epoch > now(s).lastClean.epoch)[0].epoch < now(s).epoch
  /// The registry grants a claim whose process has died.
  val claimOutlives = last.name == "arrive" and now(s).master == last.node and now(s).epoch == last.request.epoch and
    now(s).life == last.request.life and s.hosts.get(last.node).life > last.request.life
  /// The registry records a reshape while the next process of its master runs.
  val reshapeOutlives = last.name == "arrive" and last.request.kind == "reshape" and s.hosts.get(last.node).everyNode and
    now(s).version == last.request.version + 1 and now(s).syncSet == last.request.syncSet and now(s).epoch == last.request.epoch
  /// A standby passes on a vote that its master does not know to be held.
  val passedBeforeAcknowledged = last.name == "passOn" and s.hosts.get(last.peer).held < last.number
  /// A standby passes on a vote when it is no longer the only other required node.
  val passedAfterAddition = last.name == "passOn" and others(last.peer, s.hosts.get(last.peer)).size() == 2
  /// A standby passes on a vote of a master that the registry has replaced.
  val passedForReplacedMaster = last.name == "passOn" and now(s).epoch > s.hosts.get(last.node).promised
  /// Two disks are old at once.
  val twoOldDisks = s.old.size() >= 2
}
