// -*- mode: Bluespec; -*-
/// Crashes, disks that are put back, and what a process does that has only its disk (RG2).
module restart {
  import state.* from "./state"
  import registry.* from "./registry"
  import guard.* from "./guard"

  // ---- Disks ----

  /// What is left of a node without its process.
  pure def dead(h: Host): Host = idle({ ...h, role: "down", log: onDisk(h), known: 0, current: false, heard: Set() })

  /// The process dies and loses the entries that it has not synced. Its followers notice. Its master notices later, and
  /// may still receive its acknowledgements.
  pure def stop(s: State, n: Node): State = {
    val down = { ...s, online: s.online.exclude(Set(n)), hosts: s.hosts.setBy(n, dead) }
    NODES.filter(o => o != n and s.hosts.get(o).holder == n).fold(down, (rest, o) => break(rest, n, o))
  }
  pure def crash(s: State, n: Node): State = { ...stop(s, n), crashes: s.crashes + 1 }

  /// Copies a disk, also that of a running node. The copy replaces the one in its slot.
  pure def snapshot(s: State, n: Node, slot: int): State =
    { ...s, copies: s.copies.filter(c => c.slot != slot).union(Set({ slot: slot, node: n, host: dead(s.hosts.get(n)) })) }

  /// The process dies, and its disk is replaced by the copy. The copy stays, and may be newer than the disk.
  pure def withCopy(s: State, c: Copy): State = {
    val down = stop(s, c.node)
    { ...down, putBacks: s.putBacks.append(c.node), old: s.old.union(Set(c.node)), intact: s.intact.exclude(Set(c.node)),
      hosts: down.hosts.setBy(c.node, h => { ...c.host, life: h.life }) }
  }

  // ---- The assumption ----

  pure def keeps(s: State, nodes: Set[Node], log: List[Entry]): bool = nodes.exists(n => isPrefix(log, onDisk(s.hosts.get(n))))

  /// The recorded sync set, and those that a request on its way may still record.
  pure def syncSets(s: State): Set[Set[Node]] = {
    val claims = s.requests.filter(r => Set("own", "silence").contains(r.kind) and not(r.recover) and inTime(now(s), r))
    val reshapes = s.requests.filter(r => r.kind == "reshape" and reshaped(s, r))
    Set(now(s).syncSet).union(claims.map(r => afterSwitch(now(s), r.node))).union(reshapes.map(r => r.syncSet))
  }

  /// The entries that all of these nodes have acknowledged to master `m`. They may be held without a further word from them.
  pure def acknowledged(s: State, nodes: Set[Node], m: Node): List[Entry] = {
    val h = s.hosts.get(m)
    val onTheWay = s.acks.filter(a => a.to == m and a.epoch == h.promised)
    prefix(h.log, nodes.fold(h.log.length(), (least, n) =>
      min(least, highest(onTheWay.filter(a => a.from == n).map(a => a.length).union(Set(h.acked.get(n)))))))
  }

  /// After a put-back, one disk of `nodes` still has the held entries, and one has what all of them have acknowledged.
  pure def spares(s: State, after: State, nodes: Set[Node], held: List[Entry]): bool = and {
    keeps(after, nodes, held),
    s.mutant == "acknowledgedNotSpared" or NODES.filter(m => leads(after.hosts.get(m))).forall(m =>
      keeps(s, nodes, acknowledged(s, nodes, m)) implies keeps(after, nodes, acknowledged(s, nodes, m)))
  }
  pure def sparesSyncSets(s: State, after: State): bool = syncSets(s).forall(nodes => spares(s, after, nodes, s.truth))

  /// The only restriction on put-backs: every sync set is spared. During a recovery the mark is spared instead, and once
  /// the end of the recovery is reported, both are. An intact node spares the mark also after it has given up its log.
  pure def mayPutBack(s: State, c: Copy): bool = {
    val after = withCopy(s, c)
    val ending = s.mutant != "endingNotSpared" and s.requests.exists(r => r.kind == "recovered" and recovered(s, r))
    and {
      now(s).recovering implies (after.intact != Set() or spares(s, after, now(s).lastClean.syncSet, s.former)),
      (ending or not(now(s).recovering)) implies sparesSyncSets(s, after)
    }
  }

  /// What a recovering master has held may be lost here, unless that master still runs.
  pure def putBack(s: State, c: Copy): State = {
    val after = withCopy(s, c)
    if (not(now(s).recovering) or sparesSyncSets(s, after)) after
    else NODES.fold({ ...after, truth: [] }, (rest, n) => place(rest, n, rest.hosts.get(n)))
  }

  // ---- The new process ----

  /// A master resumes its epoch, and requires every node until it has the next one.
  pure def start(s: State, n: Node): State = {
    val h = { ...s.hosts.get(n), life: s.hosts.get(n).life + 1, heard: Set(n) }
    val resumes = h.holder == n and h.required.epoch == h.promised
    { ...s, hosts: s.hosts.set(n,
      if (resumes) { ...h, role: "returning", everyNode: s.mutant != "syncSetFromDisk" } else { ...h, role: "following" }) }
  }

  /// A follower may have forgotten a promise. So it attaches only when the arbiter, or every other node, has named no higher epoch.
  pure def knowsItsEpoch(s: State, h: Host): bool = h.current or h.heard == NODES or s.mutant == "followerBelievesItsDisk"
  pure def remind(s: State, n: Node, by: Set[Node]): State =
    { ...s, hosts: s.hosts.setBy(n, h => { ...h, heard: h.heard.union(by) }) }

  /// The nodes whose logs a returning master has yet to read.
  pure def awaited(n: Node, h: Host): Set[Node] = others(n, h).filter(o => h.had.get(o) < 0)

  /// A follower shows its log to a returning master. Of the two logs, one must continue the other, and the master keeps
  /// the longer one. Any other log counts as not shown, and a log outside the required set is read only after those within.
  pure def show(s: State, n: Node, m: Node): State = {
    val free = break(s, n, m)
    val h = free.hosts.get(m)
    val log = s.hosts.get(n).log
    val byToken = s.mutant == "higherTokenWins" and lastEpoch(log) != lastEpoch(h.log)
    val mayShow = others(m, h).contains(n) or awaited(m, h) == Set()
    val takes = h.had.get(n) < 0 and (if (byToken) lastEpoch(log) > lastEpoch(h.log) else isPrefix(h.log, log))
    if (not(mayShow) or not(takes or byToken or isPrefix(log, h.log))) free
    else {
      val read = { ...h, log: if (takes) log else h.log, acked: h.acked.set(n, log.length()), had: h.had.set(n, log.length()) }
      { ...free, hosts: free.hosts.set(m, settled(read)).setBy(n, f => { ...f, linked: true }) }
    }
  }

  /// The master has read all logs. Followers with a shorter log attach again.
  pure def leadAfterReading(s: State, m: Node): State = {
    val h = s.hosts.get(m)
    val rest = NODES.filter(o => o != m and h.acked.get(o) != h.log.length()).fold(s, (free, o) => unlinked(free, o, m))
    lead(rest, m, rest.hosts.get(m))
  }

  /// The claim of a node, based on a view of its epoch. A standby that is not current must recover.
  pure def claimOf(s: State, n: Node, v: View, recover: bool): Request = {
    val h = s.hosts.get(n)
    val kind = if (v.master == n) "own" else if (v.syncSet.contains(n)) "silence" else "lost"
    val must = kind == "silence" and s.mutant != "cleanGrantAfterRestart"
    { kind: kind, epoch: v.epoch + 1, version: v.version, node: n, life: h.life, syncSet: Set(),
      recover: not(h.current) and (must or (kind == "own" and recover)) }
  }
}
