// -*- mode: Bluespec; -*-
/// Recovery (RC1–RC4), and the chain that the other clusters continue. There are four clusters, so f = 1, and this one
/// counts as the faulty one.
module recovery {
  import state.* from "./state"
  import guard.* from "./guard"
  import registry.* from "./registry"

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
    else {
      val written = write({ ...s, hosts: s.hosts.set(n, h) }, n, entry(h, "decided", height, 0))
      place(written, n, settled(written.hosts.get(n)))
    }
  }

  /// RC3: the entries that a log of the last clean sync set has and the recovering master's lacks, with only the last vote of each height.
  pure def lacking(s: State, from: Node, n: Node): List[Entry] = {
    val mine = s.hosts.get(n)
    val theirs = s.hosts.get(from).log
    theirs.foldl([], (found, e) =>
      if (e.height <= tip(mine.log) or e.kind == "barrier") found
      else if (e.kind == "vote" and (voteAt(theirs, e.height) != e.value or voteAt(mine.log, e.height) == e.value)) found
      else if (e.kind == "decided" and e.height <= tip(found.foldl(mine.log, (log, f) => log.append(f)))) found
      else found.append(entry(mine, e.kind, e.height, e.value)))
  }

  /// RC3: the node belongs to the last clean sync set, and its log is complete: nothing of it has been given up since.
  pure def isCustodian(s: State, from: Node, n: Node): bool = {
    val grant = grantOf(s, s.hosts.get(n).promised)
    val h = s.hosts.get(from)
    grant.lastClean.syncSet.contains(from) and max(lastEpoch(h.log), h.crossed) <= grant.lastClean.epoch
  }

  /// RC3: the log is shown to the recovering master, which takes over what it lacks. Only then may the log be cut.
  pure def handOver(s: State, from: Node, n: Node): State = {
    val h = settled(s.hosts.get(n))
    val takes = h.marked and isCustodian(s, from, n)
    val lacked = if (takes) lacking(s, from, n) else []
    val written = lacked.foldl({ ...s, hosts: s.hosts.set(n, h) }, (rest, e) => write(rest, n, e))
    val got = settled(written.hosts.get(n))
    val kept = if (takes) { ...got, handed: h.handed.union(Set(from)), handedAt: got.log.length() } else got
    val shown = place(written, n, kept)
    { ...shown, hosts: shown.hosts.setBy(from, f => { ...f, crossed: f.promised, known: 0 }) }
  }

  /// RC3: recovery ends by height when the block of H+1 is known and held. A successor then works at H+2 or above.
  pure def endsByHeight(s: State, h: Host): bool = and {
    acknowledgedByAll(s, h.promised),
    tip(if (s.mutant == "endBeforeHeld") h.log else sure(h)) >= horizon(s) + (if (s.mutant == "votesAtNextHeight") 0 else 1)
  }
  /// RC3: recovery ends by log when everything that was transferred is held.
  pure def endsByLog(h: Host): bool = h.handedAt > 0 and sure(h).length() >= h.handedAt

  pure def mayEnd(s: State, n: Node): bool = {
    val h = s.hosts.get(n)
    leads(h) and now(s).recovering and now(s).epoch == h.promised and now(s).master == n and
      (endsByHeight(s, h) or endsByLog(h))
  }

  /// GU2, RC2: the vote that a master may release at its height: it must be held, and the master not recovering. 0 when there is none.
  pure def sayable(h: Host): int =
    if (leads(h) and not(h.marked)) voteAt(sure(h), tip(h.log) + 1) else 0

  pure def speak(s: State, n: Node): State = {
    val h = s.hosts.get(n)
    { ...s, released: s.released.union(Set({ epoch: h.promised, height: tip(h.log) + 1, value: sayable(h) })) }
  }
}
