// -*- mode: Bluespec; -*-
/// GU2: the only standby passes the votes of its master on (`core/node/log/pass-on.ts`). Every standby is taken to be distant, so that it is always worth it.
module passing {
  import state.* from "./state"
  import guard.* from "./guard"

  /// The node whose acknowledgement alone would make master `m` release its next vote, if there is one.
  pure def onlyStandby(s: State, m: Node): Set[Node] = {
    val h = s.hosts.get(m)
    others(m, h).filter(n => and {
      leads(h), h.held >= barrier(h), not(h.everyNode), h.required.syncSet.contains(n), h.acked.get(n) >= 0,
      s.mutant == "passedByOneOfTwo" or others(m, h) == Set(n)
    })
  }

  /// The master writes a vote, syncs it, and sends it signed to `n`. A crash before the sync is a vote without an offer.
  pure def offer(s: State, m: Node, n: Node, value: int): State = {
    val written = write(s, m, entry(s.hosts.get(m), "vote", tip(s.hosts.get(m).log) + 1, value))
    { ...(if (s.mutant == "offeredBeforeSynced") written else commit(written, m)),
      offers: s.offers.union(Set({ from: m, to: n, log: written.hosts.get(m).log })) }
  }

  /// The standby knows nothing of the required set, which may have changed since the offer.
  pure def mayPassOn(s: State, o: Offer): bool = {
    val h = s.hosts.get(o.to)
    and {
      h.role == "following", h.holder == o.from, h.linked, h.promised == lastEpoch(o.log),
      s.mutant == "passedBeforeStored" or isPrefix(o.log, onDisk(h))
    }
  }

  /// The vote leaves the cluster. It counts as held from here on, also if the master never gets the acknowledgement.
  pure def passOn(s: State, o: Offer): State = {
    val e = o.log[o.log.length() - 1]
    { ...s, offers: s.offers.exclude(Set(o)),
      released: s.released.union(Set({ epoch: e.epoch, life: e.life, height: e.height, value: e.value })) }
      .remember(e.epoch, if (s.mutant == "passedNotSpared") [] else o.log)
  }
}
