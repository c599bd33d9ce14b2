// -*- mode: Bluespec; -*-
/// The decisions of the registry (RG1, RG2, RG4, RG6). Time is left out: a claim may come whenever the master is not heard.
module registry {
  import state.* from "./state"

  pure val NO_CLEAN = { epoch: 0, syncSet: Set() }

  /// RG1, RG2: a claim must be for the next epoch and against the recorded version. The first valid one wins.
  pure def inTime(v: View, r: Request): bool = r.epoch == v.epoch + 1 and r.version == v.version

  /// RG6: no node of the sync set has a session here. That other clusters receive no votes is left out, because it proves nothing.
  pure def isLost(s: State): bool = now(s).syncSet.intersect(s.online) == Set()

  pure def granted(s: State, r: Request): bool = and {
    inTime(now(s), r),
    if (now(s).syncSet.contains(r.node)) r.kind != "lost"
    else r.kind == "lost" and isLost(s)
  }

  pure def grant(s: State, r: Request): State = {
    val v = now(s)
    val clean = v.syncSet.contains(r.node)
    val others = v.syncSet.exclude(Set(v.master)).union(Set(r.node))
    val marked = if (s.mutant == "markLostAtNextClaim" and clean) false else v.recovering or not(clean)
    val recovering = if (s.mutant == "grantOutsideAsClean") v.recovering else marked
    val begins = recovering and not(v.recovering)
    {
      ...s,
      views: s.views.append({
        epoch: r.epoch, version: v.version + 1, master: r.node, life: r.life,
        syncSet: if (clean or not(recovering)) others else Set(r.node),
        recovering: recovering,
        lastClean: if (not(recovering)) NO_CLEAN
          else if (begins) { epoch: v.epoch, syncSet: v.syncSet } else v.lastClean
      }),
      // Only here are held entries given up, because the nodes that have them are lost.
      truth: if (recovering and not(clean)) [] else s.truth,
      truthFrom: if (recovering and not(clean)) r.epoch else s.truthFrom
    }
  }

  /// RG4: a reshape must come from the master at its epoch, against the recorded version.
  pure def reshaped(s: State, r: Request): bool = {
    val v = now(s)
    v.master == r.node and v.epoch == r.epoch and v.version == r.version and v.syncSet != r.syncSet
  }

  pure def decide(s: State, r: Request): State = {
    val rest = { ...s, requests: s.requests.exclude(Set(r)) }
    if (r.kind == "reshape") {
      if (not(reshaped(s, r))) rest
      else { ...rest, views: s.views.append({ ...now(s), version: now(s).version + 1, syncSet: r.syncSet }) }
    } else if (granted(s, r)) grant(rest, r) else rest
  }

  /// RC3: the master reports at its epoch that its recovery has ended.
  pure def endRecovery(s: State): State =
    { ...s, views: s.views.append({
        ...now(s), version: now(s).version + 1, recovering: false, lastClean: NO_CLEAN
    }) }
}
