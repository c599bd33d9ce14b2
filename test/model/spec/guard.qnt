// -*- mode: Bluespec; -*-
/// The guards of the nodes (GU1–GU3, RG4, EL5). Each function is one step of the real machine, or a few in a row.
module guard {
  import state.* from "./state"

  pure def entry(h: Host, kind: str, height: int, value: int): Entry =
    { kind: kind, epoch: h.promised, life: h.life, height: height, value: value }

  /// Every node except the master whose disk must store an entry.
  pure def others(n: Node, h: Host): Set[Node] =
    h.required.syncSet.union(h.required.pending).exclude(Set(n))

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
    val counts = leads(h) and h.promised >= s.truthFrom and sure(after).length() > s.truth.length()
    { ...s, hosts: s.hosts.set(n, after), truth: if (counts) sure(after) else s.truth }
  }

  /// Every step except writing an entry starts with the node's log synced.
  pure def settled(h: Host): Host = { ...h, synced: h.log.length() }

  pure def nobody(number: int): Node -> int = NODES.mapBy(_ => number)

  /// GU3: a mastership begins with its barrier. RG4: its required set is on disk first.
  pure def lead(s: State, n: Node, h: Host, required: Required): State = {
    val opened = { ...h, log: h.log.append(entry(h, "barrier", 0, 0)), role: "leading", held: h.known, required: required,
      acked: nobody(-1), told: nobody(0), suspects: Set(), handed: Set(), handedAt: 0,
      asked: if (required.pending == Set()) Set() else required.syncSet.union(required.pending) }
    val led = place(s, n, settled(opened))
    if (opened.asked == Set()) led else ask(led, n)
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
    if (v.master == n and v.life == h.life)
      lead(s, n, h, { epoch: v.epoch, version: v.version, syncSet: v.syncSet, pending: Set() })
    else {
      val cuts = crosses(s, n, old, v) and (v.master == n or not(v.recovering))
      place(s, n, idle({ ...h, role: "following", crossed: if (cuts) v.epoch else h.crossed, known: if (cuts) 0 else h.known }))
    }
  }

  /// Clears the state of a mastership.
  pure def idle(h: Host): Host = { ...h, held: 0, acked: nobody(-1), told: nobody(0), asked: Set(), suspects: Set(),
    handed: Set(), handedAt: 0 }

  /// RG4: a higher version at this epoch answers the last request. If a suspected node is still in the sync set, its
  /// removal is requested again.
  pure def shown(s: State, n: Node, v: View): State = {
    val h = settled(s.hosts.get(n))
    val suspects = h.suspects.intersect(v.syncSet)
    val leaving = suspects != Set()
    val after = { ...h, required: { epoch: v.epoch, version: v.version, syncSet: v.syncSet, pending: Set() },
      suspects: suspects, marked: v.recovering, asked: if (leaving) v.syncSet.exclude(suspects) else Set() }
    val seen = place(s, n, after)
    if (leaving) ask(seen, n) else seen
  }

  pure def ask(s: State, n: Node): State = {
    val h = s.hosts.get(n)
    { ...s, requests: s.requests.union(Set({
      kind: "reshape", epoch: h.promised, version: h.required.version, node: n, life: 0, syncSet: h.asked })) }
  }

  /// Writes and streams an entry. It is synced on this disk only with the next step.
  pure def write(s: State, n: Node, e: Entry): State = {
    val h = s.hosts.get(n)
    place(s, n, { ...h, log: h.log.append(e),
      told: NODES.mapBy(o => if (h.acked.get(o) >= 0) max(h.told.get(o), toTell(h)) else 0) })
  }

  /// A follower shows its log, and its master finds where the two logs diverge. The follower is no longer suspected.
  pure def attach(s: State, n: Node, m: Node): State = {
    val shared = common(s.hosts.get(m).log, s.hosts.get(n).log)
    val h = settled(s.hosts.get(m))
    val known = { ...h, acked: h.acked.set(n, shared), suspects: h.suspects.exclude(Set(n)) }
    place(unlinked(s, n, m), m, { ...known, told: known.told.set(n, toTell(known)) })
  }

  /// The stream arrives: the follower's log becomes equal to its master's, and anything else in it is dropped (GU3).
  pure def replicate(s: State, n: Node, m: Node): State = {
    val h = s.hosts.get(n)
    val log = s.hosts.get(m).log
    val got = settled({ ...h, log: log, known: max(h.known, s.hosts.get(m).told.get(n)) })
    val unseen = s.acks.filter(a => a.from != n or a.to != m)
    { ...s, hosts: s.hosts.set(n, got),
      acks: unseen.union(Set({ from: n, to: m, epoch: h.promised, length: log.length() })) }
  }

  /// The acknowledgement arrives. The master has synced the acknowledged entries itself.
  pure def acknowledge(s: State, a: Ack): State = {
    val h = settled(s.hosts.get(a.to))
    place({ ...s, acks: s.acks.exclude(Set(a)) }, a.to, { ...h, acked: h.acked.set(a.from, a.length) })
  }

  /// RG4: a node that has the whole log counts from here on, before the registry knows of it.
  pure def add(s: State, n: Node, m: Node): State = {
    val h = settled(s.hosts.get(m))
    val pending = if (s.mutant == "additionCountsWhenRecorded") Set() else Set(n)
    ask(place(s, m, { ...h, required: { ...h.required, pending: pending },
      asked: h.required.syncSet.union(Set(n)) }), m)
  }

  /// RG4: requests the removal of a dead node. It still counts until a higher version shows it outside the sync set.
  pure def remove(s: State, n: Node, m: Node): State = {
    val free = break(s, n, m)
    val h = settled(free.hosts.get(m))
    val staying = h.required.syncSet.exclude(Set(n))
    val required = if (s.mutant == "removalCountsWhenAsked") { ...h.required, syncSet: staying } else h.required
    ask(place(free, m, { ...h, required: required, suspects: Set(n), asked: staying }), m)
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
      hosts: s.hosts.keys().mapBy(n => {
        val h = s.hosts.get(n)
        if (not(pair.contains(n))) h
        else { ...h, acked: NODES.mapBy(o => if (pair.contains(o)) -1 else h.acked.get(o)),
          told: NODES.mapBy(o => if (pair.contains(o)) 0 else h.told.get(o)) }
      }) }
  }

  /// The process dies and loses the entries that it has not synced.
  pure def crash(s: State, n: Node): State = {
    val h = s.hosts.get(n)
    val dead = idle({ ...h, role: "down", log: prefix(h.log, h.synced), known: 0 })
    val down = { ...s, crashes: s.crashes + 1, online: s.online.exclude(Set(n)), hosts: s.hosts.set(n, dead) }
    NODES.exclude(Set(n)).fold(down, (rest, o) => break(rest, n, o))
  }

  /// RG2: a master continues with the required set on its disk, and repeats the request for its pending addition.
  pure def restart(s: State, n: Node): State = {
    val h = { ...s.hosts.get(n), life: s.hosts.get(n).life + 1 }
    if (h.holder == n and h.required.epoch == h.promised) lead(s, n, h, h.required)
    else { ...s, hosts: s.hosts.set(n, { ...h, role: "following" }) }
  }
}
