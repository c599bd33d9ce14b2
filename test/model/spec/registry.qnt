// -*- mode: Bluespec; -*-
/// The decisions of the registry (RG1, RG2, RG4, RG6, RC3). Time is left out: a claim may come whenever the master is not heard.
module registry {
  import state.* from "./state"

  pure val NO_CLEAN = { epoch: 0, syncSet: Set() }

  /// RG1, RG2: a claim must be for the next epoch and against the recorded version. The first valid one wins.
  pure def inTime(v: View, r: Request): bool = r.epoch == v.epoch + 1 and r.version == v.version

  /// RG6: no node of the sync set has a session here. That other clusters receive no votes is left out, because it proves nothing.
  pure def isLost(s: State): bool = now(s).syncSet.intersect(s.online) == Set()

  /// A standby that is current and has a session here. It can take over without a recovery.
  pure def hasHeir(s: State, claimant: Node): bool =
    now(s).syncSet.exclude(Set(claimant, now(s).master)).exists(n => s.online.contains(n) and s.hosts.get(n).current)

  pure def granted(s: State, r: Request): bool = and {
    inTime(now(s), r),
    if (now(s).syncSet.contains(r.node)) r.kind != "lost"
    else r.kind == "lost" and isLost(s),
    not(r.recover and hasHeir(s, r.node))
  }

  /// RG2: a clean grant removes the old master from the sync set and keeps the rest.
  pure def afterSwitch(v: View, claimant: Node): Set[Node] = v.syncSet.exclude(Set(v.master)).union(Set(claimant))

  pure def grant(s: State, r: Request): State = {
    val v = now(s)
    val clean = v.syncSet.contains(r.node) and not(r.recover)
    val marked = if (s.mutant == "markLostAtNextClaim" and clean) false else v.recovering or not(clean)
    val recovering = if (s.mutant == "grantOutsideAsClean") v.recovering else marked
    val begins = recovering and not(v.recovering)
    {
      ...s,
      views: s.views.append({
        epoch: r.epoch, version: v.version + 1, master: r.node, life: r.life,
        syncSet: if (clean or not(recovering)) afterSwitch(v, r.node) else Set(r.node),
        recovering: recovering,
        lastClean: if (not(recovering)) NO_CLEAN
          else if (begins) { epoch: v.epoch, syncSet: v.syncSet } else v.lastClean
      }),
      // Held entries are given up here, because each recovering master ends the recovery by a proof of its own.
      truth: if (recovering) [] else s.truth,
      truthFrom: if (recovering) r.epoch else s.truthFrom,
      former: if (begins) s.truth else s.former,
      formerFrom: if (begins) s.truthFrom else s.formerFrom,
      intact: if (begins) v.syncSet.exclude(s.old) else s.intact
    }
  }

  /// RG4: a reshape must come from the master at its epoch, against the recorded version.
  pure def reshaped(s: State, r: Request): bool = {
    val v = now(s)
    v.master == r.node and v.epoch == r.epoch and v.version == r.version and v.syncSet != r.syncSet
  }

  /// RC3: the end of a recovery must come from the master at its epoch. It names no version.
  pure def recovered(s: State, r: Request): bool =
    now(s).recovering and now(s).master == r.node and now(s).epoch == r.epoch

  pure def record(s: State, v: View): State = { ...s, views: s.views.append({ ...v, version: v.version + 1 }) }

  pure def decide(s: State, r: Request): State = {
    val rest = { ...s, requests: s.requests.exclude(Set(r)) }
    if (r.kind == "reshape") {
      if (reshaped(s, r)) record(rest, { ...now(s), syncSet: r.syncSet }) else rest
    } else if (r.kind == "recovered") {
      if (recovered(s, r)) record(rest, { ...now(s), recovering: false, lastClean: NO_CLEAN }) else rest
    } else if (granted(s, r)) grant(rest, r) else rest
  }
}
