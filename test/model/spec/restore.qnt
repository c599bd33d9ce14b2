/// RG13: two registries, each of which may come back empty or as an old copy, and three nodes that promise. A log is a set of entries.
module restore {
  /// A decision of a registry. `token` is 100 * generation + epoch. `recovering` is what the grant says, and `marked` whether that recovery still runs.
  type Word = { token: int, version: int, master: str, syncSet: Set[str], recovering: bool, marked: bool }
  type Offer = { generation: int, id: int }
  type Entry = { token: int, id: int }
  /// `asked`: the tokens that this process has claimed. `whole` is false from the loss of the disk to the re-sync.
  type Node = { word: Word, leads: bool, required: Set[str], log: Set[Entry], promise: Offer, asked: Set[int], whole: bool }
  /// `phase` is "off", "frozen", "offering" or "deciding".
  type Registry = { phase: str, offer: Offer, word: Word, shown: Set[(str, Word)] }
  type State = {
    mutant: str, nodes: str -> Node, registries: str -> Registry, copy: Registry,
    // They arrive late, in any order, or never.
    words: Set[Word],
    // Only the invariants, the witnesses and the assumption read these. A fallback gives up what is held below its token.
    held: Set[Entry], givenUpBelow: int, completed: Set[Offer], events: Set[str],
    // The tokens at which a restore has begun a recovery for a lost disk. Only a later grant can end it, so what is held under them proves no end.
    reopened: Set[int],
    ids: int,
  }
  var s: State

  pure val NODES = Set("a", "b", "c")
  pure val REGISTRIES = Set("x", "y")
  pure val NO_WORD = { token: 0, version: 0, master: "", syncSet: Set(), recovering: false, marked: false }
  pure val NO_OFFER = { generation: 0, id: 0 }
  pure val EMPTY: Registry = { phase: "frozen", offer: NO_OFFER, word: NO_WORD, shown: Set() }
  pure val BLANK: Node = { word: NO_WORD, leads: false, required: Set(), log: Set(), promise: NO_OFFER, asked: Set(), whole: false }

  pure def isAbove(a: Word, b: Word): bool = a.token > b.token or (a.token == b.token and a.version > b.version)
  pure def highest(numbers: Set[int]): int = numbers.fold(0, (a, b) => if (b > a) b else a)
  pure def noting(t: State, event: str): State = { ...t, events: t.events.union(Set(event)) }
  pure def withNode(t: State, n: str, node: Node): State = { ...t, nodes: t.nodes.set(n, node) }
  pure def withRegistry(t: State, r: str, registry: Registry): State = { ...t, registries: t.registries.set(r, registry) }
  pure def deciding(t: State, r: str, word: Word): State =
    val made = { ...word, version: word.version + 1 }
    { ...t.withRegistry(r, { ...t.registries.get(r), word: made }), words: t.words.union(Set(made)) }

  /// A node that follows learns the token of its master, and may miss its later sync sets.
  pure def following(node: Node, master: Node): Node =
    if (node.word.token == master.word.token) { ...node, log: master.log } else { ...node, log: master.log, word: master.word, leads: false }

  pure def led(mutant: str, word: Word): State =
    val x = { ...EMPTY, phase: "deciding", word: word }
    {
      mutant: mutant, registries: Map("x" -> x, "y" -> EMPTY), copy: x, words: Set(word),
      nodes: NODES.mapBy(n => { ...BLANK, word: word, whole: true, leads: n == word.master, required: word.syncSet }),
      held: Set(), givenUpBelow: 0, completed: Set(), events: Set(), reopened: Set(), ids: 1,
    }
  pure val FIRST = { ...NO_WORD, token: 1, version: 1, master: "a", syncSet: Set("a", "b") }
  pure def withStandby(mutant: str): State = led(mutant, FIRST)
  pure def afterRecovery(mutant: str): State = led(mutant, { ...FIRST, recovering: true })
  /// The master has not heard of it yet.
  pure def removalRecorded(mutant: str): State = withStandby(mutant).deciding("x", { ...FIRST, syncSet: Set("a") })
  /// The third node has ended a recovery by the fallback, and the sync set knows nothing of it.
  pure def hiddenMaster(mutant: str): State =
    val t = led(mutant, { ...FIRST, token: 2, version: 3, master: "c", syncSet: Set("c"), recovering: true })
    { ...t, nodes: withStandby(mutant).nodes.set("c", t.nodes.get("c")), givenUpBelow: 2 }

  /// The standby has taken over, held an entry alone, and lost its disk. The other nodes know nothing of it.
  pure def emptiedMaster(mutant: str): State =
    val t = withStandby(mutant).withNode("b", BLANK).withRegistry("x", { ...EMPTY, phase: "off" })
    { ...t, copy: EMPTY, held: Set({ token: 2, id: 0 }), events: Set("emptied") }

  action begin(from: State, name: str): bool = s' = from
  action init = any { s' = withStandby(""), s' = afterRecovery(""), s' = removalRecorded(""), s' = hiddenMaster(""), s' = emptiedMaster("") }

  // ---- Nodes ----

  action hold(n: str): bool =
    val entry = { token: s.nodes.get(n).word.token, id: s.ids }
    val master = { ...s.nodes.get(n), log: s.nodes.get(n).log.union(Set(entry)) }
    all {
      master.leads, not(master.word.marked),
      master.required.forall(o => s.nodes.get(o).whole and s.nodes.get(o).word.token <= entry.token),
      s' = {
        ...s, ids: s.ids + 1, held: s.held.union(Set(entry)),
        nodes: NODES.mapBy(o => if (o.in(master.required)) s.nodes.get(o).following(master) else s.nodes.get(o)),
      },
    }

  /// After a promise, an earlier generation only informs of a higher token.
  action learn(n: str): bool =
    val node = s.nodes.get(n)
    def isVoid(w: Word): bool = w.token / 100 < node.promise.generation and s.mutant != "promiseIgnored"
    val news = s.words.filter(w => if (isVoid(w)) w.token > node.word.token else w.isAbove(node.word))
    all {
      news != Set(),
      nondet word = news.oneOf()
      val leads = word.master == n and not(isVoid(word)) and (word.token.in(node.asked) or (node.leads and word.token == node.word.token))
      s' = s.withNode(n, { ...node, word: word, leads: leads, required: word.syncSet }).noting(if (isVoid(word)) "lateGrant" else ""),
    }

  /// The assumption: one disk is lost, another has all that is held, and no replaced registry runs.
  action empty(n: str): bool = all {
    not("emptied".in(s.events)),
    NODES.exists(o => o != n and s.held.subseteq(s.nodes.get(o).log) and s.nodes.get(o).word.token >= s.nodes.get(n).word.token),
    REGISTRIES.exists(r => s.registries.get(r).phase == "off"),
    REGISTRIES.forall(r => s.registries.get(r).phase != "deciding" or s.registries.get(r).offer.generation >= s.nodes.get(n).promise.generation),
    s' = s.withNode(n, BLANK).noting("emptied"),
  }

  // ---- A registry that decides. It checks no promise, because a request may have left before it. ----

  action claim(r: str, n: str, recovers: bool): bool =
    val old = s.registries.get(r).word
    val node = s.nodes.get(n)
    val token = 100 * s.registries.get(r).offer.generation + old.token % 100 + 1
    val syncSet = if (recovers) Set(n) else old.syncSet.exclude(Set(old.master)).union(Set(n))
    val marked = recovers or old.marked
    all {
      s.registries.get(r).phase == "deciding", node.whole, node.word.token < token, recovers or n.in(old.syncSet),
      s' = s.withNode(n, { ...node, asked: node.asked.union(Set(token)) })
        .deciding(r, { ...old, token: token, master: n, syncSet: syncSet, recovering: marked, marked: marked }),
    }

  def hasMaster(r: str): bool =
    val registry = s.registries.get(r)
    and {
      registry.phase == "deciding", registry.word.token / 100 == registry.offer.generation,
      s.nodes.get(registry.word.master).leads, s.nodes.get(registry.word.master).word == registry.word,
    }

  /// Removes a standby, or brings a node up to date and adds it. Its master requires both until it learns the answer.
  action reshape(r: str, n: str): bool = all {
    hasMaster(r),
    val word = s.registries.get(r).word
    val master = s.nodes.get(word.master)
    all {
      n != word.master, not(word.marked), n.in(word.syncSet) or s.nodes.get(n).word.token <= word.token,
      s' = if (n.in(word.syncSet)) s.deciding(r, { ...word, syncSet: word.syncSet.exclude(Set(n)) })
        else s.withNode(n, { ...s.nodes.get(n).following(master), whole: true })
          .withNode(word.master, { ...master, required: master.required.union(Set(n)) })
          .deciding(r, { ...word, syncSet: word.syncSet.union(Set(n)) }),
    },
  }

  /// Reads these logs. Without all of them, it is a fallback.
  action endRecovery(r: str, read: Set[str]): bool = all {
    hasMaster(r),
    val word = s.registries.get(r).word
    val master = { ...s.nodes.get(word.master), log: read.union(Set(word.master)).map(o => s.nodes.get(o).log).flatten() }
    val t = { ...s, nodes: NODES.mapBy(o => if (o == word.master or o.in(read)) s.nodes.get(o).following(master) else s.nodes.get(o)) }
    all {
      word.marked, read.forall(o => s.nodes.get(o).word.token <= word.token),
      s' = (if (read == NODES and read.forall(o => s.nodes.get(o).whole)) t else { ...t.noting("fallback"), givenUpBelow: highest(Set(s.givenUpBelow, word.token)) })
        .deciding(r, { ...word, marked: false }),
    },
  }

  // ---- A registry that has forgotten ----

  action forget(r: str): bool = any {
    s' = s.withRegistry(r, EMPTY),
    s' = s.withRegistry(r, { ...EMPTY, phase: "off" }),
    s' = s.withRegistry(r, { ...s.copy, phase: if (s.mutant == "backupNotFrozen") s.copy.phase else "frozen" }),
    s' = { ...s, copy: s.registries.get(r) },
  }

  /// The nodes may have promised since they showed their generations.
  action offer(r: str): bool =
    val registry = s.registries.get(r)
    nondet seen = NODES.map(n => s.nodes.get(n).promise.generation).oneOf()
    val made = { generation: highest(Set(seen, registry.offer.generation)) + 1, id: s.ids }
    val isContradicted = NODES.exists(n => s.nodes.get(n).promise.generation > registry.offer.generation)
    all {
      registry.phase == "frozen" or (registry.phase != "off" and isContradicted and "back".in(s.events)),
      s' = { ...s.withRegistry(r, { ...registry, phase: "offering", offer: made, shown: Set() }), ids: s.ids + 1, events: s.events.exclude(Set("back")) },
    }

  action promise(r: str, n: str): bool =
    val registry = s.registries.get(r)
    val node = s.nodes.get(n)
    all {
      registry.phase == "offering", node.promise != registry.offer,
      registry.offer.generation > node.promise.generation - (if (s.mutant == "promisedTwice") 1 else 0),
      s' = s.withNode(n, { ...node, promise: registry.offer })
        .withRegistry(r, { ...registry, shown: registry.shown.union(Set((n, if (node.whole) node.word else NO_WORD))) }),
    }

  /// An emptied node of the sync set may have had a later grant, so the cluster recovers.
  action complete(r: str): bool =
    val registry = s.registries.get(r)
    val best = registry.shown.fold(registry.word, (word, one) => if (one._2.isAbove(word)) one._2 else word)
    val marked = if (s.mutant == "endNotShown") best.recovering else best.marked
    val lacksDisk = best.syncSet.exists(n => (n, NO_WORD).in(registry.shown)) and s.mutant != "emptiedIgnored"
    val reopened = s.reopened.union(if (lacksDisk) Set(best.token) else Set())
    val hasEnded = s.held.exists(entry => entry.token == best.token) and not(best.token.in(reopened))
    all {
      registry.phase == "offering", best != NO_WORD,
      registry.shown.map(one => one._1) == NODES or s.mutant == "syncSetSuffices",
      best.syncSet.forall(n => registry.shown.exists(one => one._1 == n)),
      s' = { ...s, completed: s.completed.union(Set(registry.offer)), reopened: reopened }
        .withRegistry(r, { ...registry, phase: "deciding", word: { ...best, marked: marked or lacksDisk } })
        .noting(if (marked and hasEnded) "recoversAgain" else ""),
    }

  action calm =
    nondet r = REGISTRIES.oneOf()
    nondet n = NODES.oneOf()
    nondet chance = 1.to(3).oneOf()
    any {
      hold(n), learn(n), reshape(r, n), offer(r), promise(r, n), complete(r), endRecovery(r, NODES), endRecovery(r, Set(n)),
      all { chance == 1, claim(r, n, false) }, s' = s,
    }

  action step =
    nondet r = REGISTRIES.oneOf()
    nondet n = NODES.oneOf()
    nondet chance = 1.to(8).oneOf()
    // With "back", the address leads to a registry that was replaced.
    if (chance > 1) calm else any { forget(r), forget(r), empty(n), claim(r, n, true), s' = s.noting("back") }

  // ---- What must hold, and what must be reachable ----

  /// Also before it claims: a node that any living registry could grant, and that would then lead, has every held entry.
  val electableHasWhatIsHeld = REGISTRIES.forall(r =>
    val registry = s.registries.get(r)
    registry.phase != "deciding" or registry.word.marked or registry.word.syncSet.forall(n =>
      val node = s.nodes.get(n)
      not(node.whole) or node.promise.generation > registry.offer.generation or node.word.token / 100 > registry.offer.generation
        or s.held.forall(entry => entry.token < s.givenUpBelow or entry.in(node.log))))
  val leaderHasWhatIsHeld = NODES.forall(n =>
    val node = s.nodes.get(n)
    not(node.leads) or node.word.marked or s.held.forall(entry => entry.token < s.givenUpBelow or entry.token > node.word.token or entry.in(node.log)))
  val oneRegistryPerGeneration = s.completed.map(one => one.generation).size() == s.completed.size()
  val noEndedRecoveryRestarts = not("recoversAgain".in(s.events))

  val holdsAfterRestore = s.held.exists(entry => entry.token > 100)
  val twoRegistriesDecide = REGISTRIES.forall(r => s.registries.get(r).phase == "deciding")
  val restoredTwice = s.completed.size() > 1
  val grantAfterPromise = "lateGrant".in(s.events)
  val restoreAndEmptiedDisk = holdsAfterRestore and "emptied".in(s.events)
  val restoreAndFallback = holdsAfterRestore and "fallback".in(s.events)
}
