// -*- mode: Bluespec; -*-
/// The states in which histories begin. `replay/starts.ts` reaches each of them on the real machines.
module starts {
  import state.* from "./state"
  import registry.* from "./registry"
  import guard.* from "./guard"
  import restart.* from "./restart"
  import recovery.* from "./recovery"
  import passing.* from "./passing"

  // ---- Several steps in a row ----

  pure def decideAll(s: State): State = s.requests.fold(s, decide)
  pure def claim(s: State, n: Node): State = { ...s, requests: s.requests.union(Set(claimOf(s, n, now(s), false))) }
  pure def hearNewest(s: State, n: Node): State = learn(s, n, grantOf(s, now(s).epoch))
  pure def takeOver(s: State, n: Node): State = hearNewest(decideAll(claim(s, n)), n)

  pure def sync(s: State, n: Node, m: Node): State = {
    val sent = replicate(s, n, m)
    sent.acks.fold(sent, acknowledge)
  }
  pure def askToAdd(s: State, n: Node, m: Node): State = add(sync(attach(s, n, m), n, m), n, m)
  /// `n` becomes a standby: attached, caught up, added, recorded, shown.
  pure def addStandby(s: State, n: Node, m: Node): State = {
    val recorded = decideAll(askToAdd(s, n, m))
    shown(recorded, m, now(recorded))
  }

  pure def vote(s: State, m: Node): State =
    write(s, m, entry(s.hosts.get(m), "vote", tip(s.hosts.get(m).log) + 1, 1)).commit(m)
  pure def release(s: State, m: Node): State =
    speak(others(m, s.hosts.get(m)).fold(vote(s, m), (rest, n) => sync(rest, n, m)), m)

  /// The copy in a slot is put back, and its node starts.
  pure def restore(s: State, slot: int): State =
    s.copies.filter(c => c.slot == slot).fold(s, (rest, c) => putBack(rest, c).start(c.node))

  // ---- A new cluster ----

  pure val NEW_HOST: Host = {
    promised: 1, holder: "a", marked: false, crossed: 0, log: [], synced: 0,
    required: { epoch: 0, version: 0, syncSet: Set(), pending: Set() },
    role: "following", life: 1, known: 0, current: false, heard: NODES, linked: false,
    held: 0, acked: nobody(-1), had: nobody(-1), told: nobody(0), asked: Set(), suspects: Set(), everyNode: false
  }

  /// Version 4: three nodes, then the founder's grant. The founder leads alone. The others know of the grant and are not attached.
  pure def founded(mutant: str): State = {
    val blank = {
      mutant: mutant,
      views: [{ epoch: 1, version: 4, master: "a", life: 1, syncSet: Set("a"), recovering: false, lastClean: NO_CLEAN }],
      hosts: NODES.mapBy(_ => NEW_HOST), requests: Set(), acks: Set(), offers: Set(), online: NODES, crashes: 0,
      copies: Set(), putBacks: [], old: Set(),
      peers: CLUSTERS.mapBy(_ => { knows: 0, said: 0 }), chain: [], forming: -1, released: Set(),
      truth: [], truthFrom: 1, former: [], formerFrom: 1, intact: Set()
    }
    takeGrant(blank, "a", { ...NEW_HOST, current: true }, now(blank))
  }

  pure def withStandby(mutant: str): State = founded(mutant).addStandby("b", "a")

  // ---- Recoveries ----

  /// The sync set is cut off from the registry, and `c` claims because the sync set is lost. `a` may still run.
  pure def lostToC(s: State): State = { ...s, online: s.online.exclude(now(s).syncSet) }.takeOver("c")

  pure def syncSetLost(mutant: str): State = withStandby(mutant).lostToC()

  /// `a` was the whole sync set. `c` has recovered the cluster and made `b` its standby. `a` still runs, cut off from them.
  pure def predecessorUnseen(mutant: str): State =
    founded(mutant).lostToC().hearNewest("b").handOver("b", "c").addStandby("b", "c")

  /// The same, but the others cast their votes for block 1 before they acknowledged epoch 2, and counted them
  /// afterwards. So H is 1, and the old master has voted at H+1.
  pure def predecessorAhead(mutant: str): State = {
    val agreed = agree(predecessorUnseen(mutant), "c2")
    CLUSTERS.fold(agreed, (rest, q) => acknowledgeEpoch(rest, q, 2)).certify().advance("a").release("a")
  }

  /// Then the block of H+1 is decided as well. `c` knows of it, but its standby does not yet.
  pure def blockUnheld(mutant: str): State = predecessorAhead(mutant).agree("c2").certify().advance("c").advance("c")

  /// The old master that is ahead has heard of epoch 2, and has not yet shown its log when recovery ends without it.
  pure def predecessorOwes(mutant: str): State = predecessorAhead(mutant).hearNewest("a")

  // ---- Copies that lack a vote ----

  /// The disks of master and standby were copied. Then the master released a vote.
  pure def bothCopied(mutant: str): State = withStandby(mutant).snapshot("a", 1).snapshot("b", 2).release("a")

  /// Then the standby was put back. It recovers the cluster, and has read its own log. `a` has heard of that.
  pure def oldLogReadFirst(mutant: str): State = bothCopied(mutant).restore(2).takeOver("b").hearNewest("a")

  /// The master's disk was copied while it was the whole sync set. Then it added `b` and released a vote.
  pure def copiedAlone(mutant: str): State = founded(mutant).snapshot("a", 1).addStandby("b", "a").release("a")

  /// The master has died while its request to add `b` is on its way.
  pure def additionOutlives(mutant: str): State = founded(mutant).askToAdd("b", "a").crash("a")

  /// The standby's disk was copied. Then it took over, added `c` and released a vote. `a` still leads, cut off from them.
  pure def copiedBeforeItsGrant(mutant: str): State =
    withStandby(mutant).snapshot("b", 1).takeOver("b").hearNewest("c").addStandby("c", "b").release("b")

  /// All three nodes were in the sync set. `b` took over, and its disk was copied before its barrier was held. It was put
  /// back to before its grant, heard of no higher epoch from `a` and `c`, and helped `a` to release a vote.
  pure def copiedWithItsBarrier(mutant: str): State = {
    val led = withStandby(mutant).addStandby("c", "a").snapshot("b", 1).takeOver("b").snapshot("b", 2)
    led.restore(1).remind("b", NODES).attach("b", "a").release("a")
  }

  /// `c` has recovered the cluster, read the logs of `a` and `b` with a released vote, and reported the end. Its disk was
  /// copied before.
  pure def endOnItsWay(mutant: str): State = {
    val granted = withStandby(mutant).release("a").snapshot("c", 1).lostToC()
    val read = granted.hearNewest("a").hearNewest("b").handOver("a", "c").handOver("b", "c")
    { ...read, requests: Set(endOf(read, "c")) }
  }

  /// `c` has recovered the cluster, read the log of `a` with a released vote, and added both other nodes. Then it was put
  /// back and got the next epoch. `a` has taken its log. `b` has only heard of that epoch, and still has the vote.
  pure def recoveryPutBack(mutant: str): State = {
    val read = founded(mutant).release("a").snapshot("c", 1).lostToC().hearNewest("a").hearNewest("b").handOver("a", "c").handOver("b", "c")
    val again = read.addStandby("a", "c").addStandby("b", "c").restore(1).hearNewest("c").takeOver("c")
    again.hearNewest("a").handOver("a", "c").attach("a", "c").sync("a", "c").hearNewest("b")
  }

  /// The standby's disk was copied. Then it acknowledged a vote and claimed. Neither has arrived.
  pure def ackOnItsWay(mutant: str): State = withStandby(mutant).snapshot("b", 1).vote("a").replicate("b", "a").claim("b")

  // ---- Votes that a standby passes on ----

  pure def withTwoStandbys(mutant: str): State = withStandby(mutant).addStandby("c", "a")

  /// Both disks were copied. Then the standby passed a vote on, and its acknowledgement was lost with the link.
  pure def passedUnacknowledged(mutant: str): State = {
    val stored = withStandby(mutant).snapshot("a", 1).snapshot("b", 2).offer("a", "b", 1).replicate("b", "a")
    stored.offers.fold(stored, passOn).break("b", "a")
  }
}
