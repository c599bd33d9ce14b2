// -*- mode: Bluespec; -*-
/// The guards of the nodes (GU1–GU3, RG2, RG4, EL5). Each function is one step of the real machine, or a few in a row.
module guard {
  import state.* from "./state"

  pure def entry(h: Host, kind: str, height: int, value: int): Entry =
    { kind: kind, epoch: h.promised, life: h.life, height: height, value: value, from: "" }

  /// Every node except the master whose disk must store an entry.
  pure def others(n: Node, h: Host): Set[Node] =
    (if (h.everyNode) NODES else h.required.syncSet.union(h.required.pending)).exclude(Set(n))

  /// Where the current mastership of this process begins in its log.
  pure def barrier(h: Host): int =
    h.log.indices().fold(0, (most, i) => if (h.log[i].kind == "barrier") max(most, i + 1) else most)

  /// GU1: what every required node has. Entries of older epochs count only together with the barrier.
  pure def heldBy(n: Node, h: Host): int =
    if (others(n, h).exists(o => h.acked.get(o) < 0)) h.held
    else {
      val lowest = others(n, h).fold(h.log.length(), (least, o) => min(least, h.acked.get(o)))
      if (lowest < barrier(h)) h.held else max(lowest, h.held)
    }

  /// How far a stream may report the log as held: never more than some follower has acknowledged.
  pure def toTell(h: Host): int = min(h.held, highest(NODES.map(o => h.acked.get(o))))

  /// Replaces the state of node `n`, updates what is held, and remembers the longest held prefix.
  pure def place(s: State, n: Node, h: Host): State = {
    val held = if (leads(h)) heldBy(n, h) else h.held
    val after = { ...h, held: held, known: max(h.known, held) }
    { ...s, hosts: s.hosts.set(n, after), old: if (h.current) s.old.exclude(Set(n)) else s.old }
      .remember(h.promised, if (leads(h)) secured(after) else [])
  }

  /// These entries are held under this epoch.
  pure def remember(s: State, epoch: int, safe: List[Entry]): State = {
    val isTruth = epoch >= s.truthFrom and safe.length() > s.truth.length()
    val isFormer = epoch >= s.formerFrom and epoch <= now(s).lastClean.epoch and safe.length() > s.former.length()
    { ...s, truth: if (isTruth) safe else s.truth, former: if (isFormer) safe else s.former }
  }

  /// Every step except writing an entry starts with the node's log synced.
  pure def settled(h: Host): Host = { ...h, synced: h.log.length() }

  pure def commit(s: State, n: Node): State = place(s, n, settled(s.hosts.get(n)))

  pure def nobody(number: int): Node -> int = NODES.mapBy(_ => number)

  /// GU3: a mastership begins with its barrier. Nodes whose logs were shown to end where this one ends follow at once.
  pure def lead(s: State, n: Node, h: Host): State = {
    val acked = NODES.mapBy(o => if (h.acked.get(o) == h.log.length()) h.log.length() else -1)
    place(s, n, settled({ ...h, log: h.log.append(entry(h, "barrier", 0, 0)), role: "leading", current: true, held: h.known,
      acked: acked, had: acked }))
  }

  /// RC3: the log of a node of the mark counts if nothing of it has been given up since the last clean epoch.
  pure def counts(grant: View, n: Node, h: Host): bool =
    grant.lastClean.syncSet.contains(n) and max(lastEpoch(h.log), h.crossed) <= grant.lastClean.epoch

  /// RC3: the entry that says that the log of `from` is read.
  pure def readEntry(h: Host, from: Node, value: int): Entry = { ...entry(h, "read", tip(h.log) + 1, value), from: from }

  /// RG2: a process that is not current reads first. A recovering master leads at once, and its own log is the first
  /// that it reads. RG4: the required set is on disk before anything counts.
  pure def takeGrant(s: State, n: Node, old: Host, v: View): State = {
    val h = { ...idle(old), required: { epoch: v.epoch, version: v.version, syncSet: v.syncSet, pending: Set() } }
    if (counts(v, n, h)) commit(write(lead(s, n, h), n, readEntry(h, n, voteAt(h.log, tip(h.log) + 1))), n)
    else if (h.current or v.recovering) lead(s, n, h)
    else place(s, n, { ...h, role: "returning" })
  }

  /// True when a recovering grant lies between the two logs, or a missed grant that may have been a recovering one.
  pure def crosses(s: State, n: Node, h: Host, v: View): bool = or {
    v.recovering,
    v.epoch > h.promised + 1,
    s.mutant != "debtForgotten" and owesItsLog(s, n, h)
  }

  /// EL5: the higher epoch is written to disk first. Only the process whose claim it answers becomes master.
  pure def learn(s: State, n: Node, v: View): State = {
    val old = settled(s.hosts.get(n))
    val h = { ...old, promised: v.epoch, holder: v.master, marked: v.recovering }
    if (v.master == n and v.life == h.life) takeGrant(s, n, h, v)
    else {
      val cuts = crosses(s, n, old, v) and (v.master == n or not(v.recovering))
      place(s, n, idle({ ...h, role: "following", crossed: if (cuts) v.epoch else h.crossed, known: if (cuts) 0 else h.known }))
    }
  }

  /// Clears what belongs to one epoch.
  pure def idle(h: Host): Host = { ...h, linked: false, held: 0, acked: nobody(-1), had: nobody(-1), told: nobody(0),
    asked: Set(), suspects: Set(), everyNode: false }

  /// RG4: a higher version at this epoch answers the last request. RG2: it does not change what a resumed master
  /// requires, since a request of an earlier process may still arrive.
  pure def shown(s: State, n: Node, v: View): State = {
    val h = { ...settled(s.hosts.get(n)), marked: v.recovering }
    if (h.everyNode and s.mutant != "syncSetFromView") place(s, n, h)
    else dropSuspects(place(s, n, { ...h, suspects: h.suspects.intersect(v.syncSet), asked: Set(), everyNode: false,
      required: { epoch: v.epoch, version: v.version, syncSet: v.syncSet, pending: Set() } }), n)
  }

  /// RG4: a master makes one request at a time, and a resumed one makes none.
  pure def mayReshape(h: Host): bool = h.asked == Set() and not(h.everyNode)

  /// Requests the removal of the suspected nodes of the sync set.
  pure def dropSuspects(s: State, n: Node): State = {
    val h = s.hosts.get(n)
    val staying = h.required.syncSet.exclude(h.suspects)
    if (mayReshape(h) and staying != h.required.syncSet) ask(s, n, staying) else s
  }

  pure def ask(s: State, n: Node, syncSet: Set[Node]): State = {
    val h = s.hosts.get(n)
    { ...s, hosts: s.hosts.set(n, { ...h, asked: syncSet }), requests: s.requests.union(Set({
      kind: "reshape", epoch: h.promised, version: h.required.version, node: n, life: 0, syncSet: syncSet, recover: false })) }
  }

  /// Writes and streams an entry. It is synced on this disk only with the next step.
  pure def write(s: State, n: Node, e: Entry): State = {
    val h = s.hosts.get(n)
    place(s, n, { ...h, log: h.log.append(e),
      told: NODES.mapBy(o => if (h.acked.get(o) >= 0) max(h.told.get(o), toTell(h)) else 0) })
  }

  /// A follower shows its log, and its master finds where the two logs diverge. A required follower is suspected exactly
  /// if it lacks entries that it had before.
  pure def attach(s: State, n: Node, m: Node): State = {
    val free = unlinked(s, n, m)
    val h = settled(free.hosts.get(m))
    val shared = common(h.log, s.hosts.get(n).log)
    val suspects = if (not(others(m, h).contains(n))) h.suspects
      else if (shared < h.had.get(n)) h.suspects.union(Set(n)) else h.suspects.exclude(Set(n))
    val known = { ...h, acked: h.acked.set(n, shared), had: h.had.set(n, shared), suspects: suspects }
    val linked = { ...free, hosts: free.hosts.setBy(n, f => { ...f, linked: true }) }
    dropSuspects(place(linked, m, { ...known, told: known.told.set(n, toTell(known)) }), m)
  }

  /// The stream arrives: the follower's log becomes equal to its master's, and anything else in it is dropped (GU3).
  pure def replicate(s: State, n: Node, m: Node): State = {
    val h = s.hosts.get(n)
    val log = s.hosts.get(m).log
    val got = settled({ ...h, log: log, current: true, known: max(h.known, s.hosts.get(m).told.get(n)) })
    val unseen = s.acks.filter(a => a.from != n or a.to != m)
    { ...place(s, n, got),
      acks: unseen.union(Set({ from: n, to: m, epoch: h.promised, length: log.length() })) }
  }

  /// The acknowledgement arrives. The master has synced the acknowledged entries itself.
  pure def acknowledge(s: State, a: Ack): State = {
    val h = settled(s.hosts.get(a.to))
    place({ ...s, acks: s.acks.exclude(Set(a)) }, a.to,
      { ...h, acked: h.acked.set(a.from, a.length), had: h.had.set(a.from, a.length) })
  }

  /// RG4: a node that has the whole log counts from here on, before the registry knows of it.
  pure def add(s: State, n: Node, m: Node): State = {
    val h = settled(s.hosts.get(m))
    val pending = if (s.mutant == "additionCountsWhenRecorded") Set() else Set(n)
    ask(place(s, m, { ...h, required: { ...h.required, pending: pending } }), m, h.required.syncSet.union(Set(n)))
  }

  /// RG4: a master that leads requests the removal of a dead node. It still counts until a higher version shows it outside
  /// the sync set. RG2: a returning master goes on waiting for it.
  pure def remove(s: State, n: Node, m: Node): State = {
    val free = break(s, n, m)
    val h = free.hosts.get(m)
    if (returns(h) and s.mutant != "removalWhileReturning") free
    else {
      val asked = dropSuspects(place(free, m, { ...h, suspects: h.suspects.union(Set(n)) }), m)
      val after = asked.hosts.get(m)
      if (s.mutant != "removalCountsWhenAsked" or h.everyNode) asked
      else place(asked, m, { ...after, required: { ...after.required, syncSet: after.asked } })
    }
  }

  /// The link between two nodes breaks, and both notice. Messages in transit are lost, and the follower has to attach again.
  pure def break(s: State, one: Node, other: Node): State = {
    val free = unlinked(s, one, other)
    { ...free, hosts: free.hosts.keys().mapBy(n => {
        val h = free.hosts.get(n)
        if (Set(one, other).contains(n) and runs(h)) settled(h) else h
      }) }
  }

  pure def unlinked(s: State, one: Node, other: Node): State = {
    val pair = Set(one, other)
    { ...s, acks: s.acks.filter(a => not(pair.contains(a.from) and pair.contains(a.to))),
      offers: s.offers.filter(o => Set(o.from, o.to) != pair),
      hosts: s.hosts.keys().mapBy(n => {
        val h = s.hosts.get(n)
        if (not(pair.contains(n))) h
        else { ...h, linked: h.linked and not(pair.contains(h.holder)),
          acked: NODES.mapBy(o => if (pair.contains(o)) -1 else h.acked.get(o)),
          told: NODES.mapBy(o => if (pair.contains(o)) 0 else h.told.get(o)) }
      }) }
  }
}
