// -*- mode: Bluespec; -*-
/// Recovery (RC1–RC4), and the chain that the other clusters continue. There are four clusters, so f = 1, and this one
/// counts as the faulty one.
module recovery {
  import state.* from "./state"
  import guard.* from "./guard"

  /// RC1: the masters of all three others have acknowledged the epoch (more than two thirds of four, not counting this one).
  pure def acknowledgedByAll(s: State, epoch: int): bool = CLUSTERS.forall(q => s.peers.get(q).knows == epoch)
  /// RC1: the highest working height among them.
  pure def horizon(s: State): int = highest(CLUSTERS.map(q => s.peers.get(q).said))

  /// The height that the other clusters are working on.
  pure def working(s: State): int = s.chain.length() + 1

  /// Another cluster's master learns of a recovering epoch, stores it as a held entry, and replies with its working height.
  pure def acknowledgeEpoch(s: State, q: Cluster, epoch: int): State =
    { ...s, peers: s.peers.set(q, { knows: epoch, said: working(s) }) }

  /// NW3: a block's header names the epoch that its proposer knows. A cluster that knows a higher recovering epoch votes nil.
  pure def voters(s: State, proposer: Cluster): Set[Cluster] =
    CLUSTERS.filter(q => s.peers.get(q).knows <= s.peers.get(proposer).knows)

  /// NW3: this cluster's vote counts unless its epoch is lower than the one in the header.
  pure def ownVote(s: State, epoch: int): bool = s.released.exists(v => v.height == working(s) and v.epoch >= epoch)

  /// The proposer's block gets the votes of more than two thirds of four clusters.
  pure def canAgree(s: State, proposer: Cluster): bool = and {
    s.forming == -1,
    s.chain.length() < HEIGHTS,
    voters(s, proposer).size() + (if (ownVote(s, s.peers.get(proposer).knows)) 1 else 0) >= 3
  }
  pure def agree(s: State, proposer: Cluster): State = { ...s, forming: s.peers.get(proposer).knows }
  /// The votes are counted and the block is decided. Epochs acknowledged in between reported this height as working height.
  pure def certify(s: State): State = { ...s, chain: s.chain.append(s.forming), forming: -1 }

  /// A master learns that its height is certified. A header with a higher epoch of its own cluster ends its mastership (NW1).
  pure def advance(s: State, n: Node): State = {
    val h = settled(s.hosts.get(n))
    val height = tip(h.log) + 1
    if (s.chain[height - 1] > h.promised)
      place(s, n, idle({ ...h, role: "sealed" }))
    else commit(write(commit(s, n), n, entry(h, "decided", height, 0)), n)
  }

  /// RC3: the nodes whose logs were read in this recovery, by this master or an earlier one.
  pure def readIn(log: List[Entry], mark: { epoch: int, syncSet: Set[Node] }): Set[Node] =
    log.foldl(Set(), (read, e) => if (e.kind == "read" and e.epoch > mark.epoch) read.union(Set(e.from)) else read)

  /// RC3: the master takes the decided heights that it lacks. Above them, the vote of the log that has one binds. If two
  /// logs have different votes, the second one counts as missing.
  pure def readLog(s: State, from: Node, n: Node): State = {
    val theirs = s.hosts.get(from).log
    val caughtUp = theirs.foldl(s, (rest, e) => {
      val h = rest.hosts.get(n)
      if (e.kind == "decided" and e.height > tip(h.log)) commit(write(rest, n, entry(h, "decided", e.height, 0)), n) else rest
    })
    val h = caughtUp.hosts.get(n)
    val offered = voteAt(theirs, tip(h.log) + 1)
    val binding = if (readIn(h.log, grantOf(s, h.promised).lastClean) == Set()) 0 else voteAt(h.log, tip(h.log) + 1)
    if (offered != 0 and binding != 0 and offered != binding) caughtUp
    else commit(write(caughtUp, n, readEntry(h, from, max(offered, binding))), n)
  }

  /// RC3: the log is offered to the recovering master, which reads it if it counts. Only then may the log be cut.
  pure def handOver(s: State, from: Node, n: Node): State = {
    val h = s.hosts.get(n)
    val grant = grantOf(s, h.promised)
    val reads = h.marked and counts(grant, from, s.hosts.get(from)) and not(readIn(h.log, grant.lastClean).contains(from))
    val shown = if (reads) readLog(commit(s, n), from, n) else commit(s, n)
    { ...shown, hosts: shown.hosts.setBy(from, f => { ...f, crossed: f.promised, known: 0 }) }
  }

  /// RC3: recovery ends by height when the block of H+1 is known and held. A successor then works at H+2 or above.
  pure def endsByHeight(s: State, h: Host): bool = and {
    acknowledgedByAll(s, h.promised),
    tip(if (s.mutant == "endBeforeHeld") h.log else secured(h)) >= horizon(s) + (if (s.mutant == "votesAtNextHeight") 0 else 1)
  }

  /// RC3: recovery ends by logs when those of all nodes of the mark are read, and this master holds what they had.
  pure def endsByLogs(s: State, h: Host): bool = {
    val mark = now(s).lastClean
    val read = readIn(if (s.mutant == "endBeforeBarrierHeld") sure(h) else secured(h), mark)
    if (s.mutant == "oneLogEndsRecovery") read != Set() else read == mark.syncSet
  }

  pure def endOf(s: State, n: Node): Request =
    { kind: "recovered", epoch: s.hosts.get(n).promised, version: 0, node: n, life: 0, syncSet: Set(), recover: false }

  pure def mayEnd(s: State, n: Node): bool = {
    val h = s.hosts.get(n)
    leads(h) and now(s).recovering and now(s).epoch == h.promised and not(s.requests.contains(endOf(s, n))) and
      (endsByHeight(s, h) or endsByLogs(s, h))
  }

  /// GU2, RC2: the vote that a master may release at its height: it must be held, and the master not recovering. 0 when there is none.
  pure def sayable(h: Host): int =
    if (leads(h) and not(h.marked)) voteAt(sure(h), tip(h.log) + 1) else 0

  pure def speak(s: State, n: Node): State = {
    val h = s.hosts.get(n)
    { ...s, released: s.released.union(Set({ epoch: h.promised, life: h.life, height: tip(h.log) + 1, value: sayable(h) })) }
  }
}
