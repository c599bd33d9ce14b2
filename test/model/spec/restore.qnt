/// RG2, RG13, RC3: one cluster of three nodes, two registries and the other members. Each of them may forget.
module restore {
  type Offer = { generation: int, id: int }
  /// A recovery must read `logs`, and can never read `missing`. `by` says what has extended the mark: "", "restore" or "fence".
  type Mark = { logs: Set[str], missing: Set[str], by: str }
  /// A signed grant or record. `token` is 100 * generation + epoch, and `nonce` tells two grants of one token apart. `founding` is the nonce of the first grant.
  type Word = { token: int, nonce: int, founding: int, version: int, signer: Offer, master: str, syncSet: Set[str], mark: Mark, promised: Set[str] }
  /// A log is a set of entries, one for each height, and each is the cluster's vote. An entry is 1000 * token + id.
  /// `whole` is false from the loss of the disk to the re-sync.
  type Disk = { grant: Word, record: Word, promise: Offer, log: Set[int], whole: bool }
  /// `asked` has the nonces of this process's claims. `heard` has the parties that have told it what they have. `off` is an operator's fence.
  type Node = { disk: Disk, told: bool, current: bool, leads: bool, required: Set[str], asked: Set[int], heard: Set[str], off: bool }
  /// `phase` is "frozen", "offering" or "deciding". `length` is the length of the log that the nodes have reported (EL6).
  type Registry = { phase: str, offer: Offer, word: Word, length: int, shown: str -> Disk }
  /// What a quorum of the other members answers. `vote` is the open vote, which they keep only in memory.
  /// `standing` is "witness", or the name of the defect that takes them for one: they recover beside an emptied node, vote by an
  /// operator's order, or have successors of which they know nothing.
  type Others = { blocks: Set[int], vote: Set[int], grant: Word, standing: str }
  type State = {
    mutant: str, isAlone: bool, nodes: str -> Node, registries: str -> Registry, others: Others, copies: str -> Disk, backup: Registry,
    // They arrive late, in any order, or never.
    words: Set[Word],
    // No rule reads these. `holders` held the last entry. `unaware` have forgotten entries and cannot tell. `owed` is each node's last promise.
    acknowledged: Set[int], consented: Set[int], forgotten: Set[int], holders: Set[str], unaware: Set[str], owed: str -> Offer, events: Set[str],
    // The nodes mostly reach the registry at `address`. `stage` is the place in `ROUND`.
    address: str, stage: int, ids: int,
  }
  var s: State

  pure val NODES = Set("a", "b", "c")
  pure val OTHERS = "others"
  pure val PARTIES = NODES.union(Set(OTHERS))
  pure val REGISTRIES = Set("x", "y")
  pure val NO_OFFER = { generation: 0, id: 0 }
  pure val NO_MARK: Mark = { logs: Set(), missing: Set(), by: "" }
  pure val NO_WORD: Word = { token: 0, nonce: 0, founding: 0, version: 0, signer: NO_OFFER, master: "", syncSet: Set(), mark: NO_MARK, promised: Set() }
  pure val BLANK: Disk = { grant: NO_WORD, record: NO_WORD, promise: NO_OFFER, log: Set(), whole: false }
  pure val NO_OTHERS: Others = { blocks: Set(), vote: Set(), grant: NO_WORD, standing: "witness" }
  pure val EMPTY: Registry = { phase: "frozen", offer: NO_OFFER, word: NO_WORD, length: 0, shown: Map() }

  pure def highest(numbers: Set[int]): int = numbers.fold(0, (a, b) => if (b > a) b else a)
  pure def isMarked(word: Word): bool = word.mark.logs.size() > 0
  /// A restore signs a record about a grant of an earlier generation.
  pure def isGrant(word: Word): bool = word.signer.generation == word.token / 100
  pure def higher(a: Word, b: Word): Word = if (b.token > a.token or (b.nonce == a.nonce and b.version > a.version)) b else a
  pure def newer(a: Word, b: Word): Word =
    if (b.signer.generation > a.signer.generation or (b.signer == a.signer and b.version > a.version)) b else a
  pure def storing(disk: Disk, word: Word): Disk =
    { ...disk, grant: if (word.isGrant()) higher(disk.grant, word) else disk.grant, record: newer(disk.record, word) }
  pure def yields(known: Word, grant: Word): bool = known.token < grant.token or known.nonce == grant.nonce
  pure def joined(a: Mark, b: Mark): Mark =
    { logs: a.logs.union(b.logs), missing: a.missing.union(b.missing), by: if (a.by == "" or b.by == "fence") b.by else a.by }
  /// Of two logs that differ, the first stays.
  pure def longer(a: Set[int], b: Set[int]): Set[int] = if (a.subseteq(b)) b else a

  pure def started(disk: Disk): Node =
    { disk: disk, told: false, current: false, leads: false, required: Set(), asked: Set(), heard: Set(), off: false }
  pure def running(disk: Disk): Node = { ...started(disk), told: true, current: true, heard: PARTIES }
  pure def noting(t: State, event: str): State = { ...t, events: t.events.union(Set(event)) }
  pure def withNode(t: State, n: str, node: Node): State = { ...t, nodes: t.nodes.set(n, node) }
  pure def withRegistry(t: State, r: str, registry: Registry): State = { ...t, registries: t.registries.set(r, registry) }
  pure def deciding(t: State, r: str, word: Word): State =
    val registry = t.registries.get(r)
    val made = { ...word, version: word.version + 1, signer: registry.offer }
    { ...t.withRegistry(r, { ...registry, phase: "deciding", word: made }), words: t.words.union(Set(made)), ids: t.ids + 1 }

  /// The nodes of `some` store the grant of the master `n`, and have at least `log`. They may miss its later sync sets.
  pure def following(t: State, n: str, some: Set[str], log: Set[int]): State =
    val grant = t.nodes.get(n).disk.grant
    { ...t, nodes: some.fold(t.nodes, (nodes, o) => nodes.setBy(o, node =>
      val disk = if (node.disk.grant.nonce == grant.nonce) node.disk else node.disk.storing(grant)
      { ...node, disk: { ...disk, log: longer(log, disk.log), whole: true }, current: true, leads: o == n })) }

  // ---- Nodes. Each function returns `t` unchanged if its rule does not apply. ----

  /// The node has been told the highest token, and accepts this master. Beside the mark of a restore, an emptied node waits for the recovering grant.
  pure def attaches(t: State, o: str, grant: Word): bool =
    val node = t.nodes.get(o)
    val disk = node.disk
    val waits = not(disk.whole) and disk.record.isMarked() and disk.record.signer.generation > grant.token / 100 and t.mutant != "emptiedAttachesEarly"
    node.told and disk.grant.yields(grant) and disk.record.token <= grant.token and not(waits)
  pure def counts(t: State, o: str, grant: Word): bool = t.nodes.get(o).disk.whole and t.attaches(o, grant)
  pure def longest(t: State, n: str, some: Set[str]): Set[int] = some.fold(t.nodes.get(n).disk.log, (log, o) => longer(log, t.nodes.get(o).disk.log))
  pure def covers(t: State, log: Set[int], some: Set[str]): bool = some.forall(o => t.nodes.get(o).disk.log.subseteq(log))
  /// A master fetches the blocks of the other members. It still lacks a vote if they hold the open one, or if its log is of a chain that was given up (RC5).
  pure def lacksVote(t: State, log: Set[int]): bool = not(t.others.vote.union(t.others.blocks).exclude(t.consented).subseteq(log))

  /// The master votes at its next height, and acknowledges the block. The nodes of `also` copy its log. On a link, grants precede votes.
  pure def hold(t: State, n: str, also: Set[str]): State =
    val master = t.nodes.get(n)
    val grant = master.disk.grant
    val before = master.disk.log
    val entry = 1000 * grant.token + t.ids
    val log = before.union(Set(entry))
    val lost = t.acknowledged.exclude(before).exclude(t.consented)
    // After a restore or a second founding, the log may be behind without a restart of this process.
    val isFoundedAgain = not(t.others.grant.founding.in(Set(0, grant.founding))) and t.mutant != "onlyOwnTokenCompared"
    val hasHeard = highest(before) / 100000 >= grant.token / 100 and not(isFoundedAgain) or grant.promised.union(Set(OTHERS)).subseteq(master.heard)
    if (not(and {
      master.leads, not(grant.isMarked()), hasHeard or t.mutant == "unheardIsNone", master.required.forall(o => t.counts(o, grant)),
      t.others.grant.yields(grant),
    })) t else {
      ...t.following(n, master.required.union(also.filter(o => t.attaches(o, grant))), log),
      registries: REGISTRIES.mapBy(r =>
        val registry = t.registries.get(r)
        if (registry.phase == "deciding" and registry.offer.generation >= grant.token / 100) { ...registry, length: log.size() } else registry),
      others: if (t.isAlone) t.others else { blocks: before, vote: Set(entry), grant: grant, standing: "witness" },
      acknowledged: log, holders: master.required, unaware: Set(), ids: t.ids + 1,
    }.noting(if (lost.size() == 0) "" else if (lost.subseteq(t.forgotten)) "limit" else "replaced")

  /// Restarted nodes copy the master's log. During a recovery, what they have set aside counts in place of the copy.
  pure def follow(t: State, n: str, some: Set[str]): State =
    val master = t.nodes.get(n)
    def copies(node: Node): bool = if (master.disk.grant.isMarked()) t.mutant == "laterCopyCounts" and not(node.disk.whole) else not(node.current)
    if (master.leads) t.following(n, some.filter(o => copies(t.nodes.get(o)) and t.attaches(o, master.disk.grant)), master.disk.log) else t

  pure def generationOf(disk: Disk): int = highest(Set(disk.promise.generation, disk.record.signer.generation))
  pure def isVoid(t: State, disk: Disk, word: Word): bool = word.signer.generation < disk.generationOf() and t.mutant != "promiseIgnored"

  /// After a promise, an earlier generation only informs of a higher token. So does any word before the node has been told.
  pure def learn(t: State, n: str, word: Word): State =
    val node = t.nodes.get(n)
    val grant = node.disk.grant
    val stored = { ...node, disk: node.disk.storing(word) }
    val isHigher = word.isGrant() and word.token > grant.token
    val isOwn = word.nonce.in(node.asked)
    val isExempt = t.mutant == "onlyRestartedWait" and not(word.isMarked()) and node.heard == PARTIES
    if (node.off) t else t.withNode(n,
      if (not(node.told) or t.isVoid(node.disk, word)) (if (isHigher) { ...node, disk: { ...node.disk, grant: word }, leads: false } else node)
      else if (isHigher)
        { ...stored, required: word.syncSet, leads: isOwn and (node.current or word.isMarked()), heard: if (isExempt) PARTIES else Set() }
      else if (isOwn and stored.disk.grant != grant) { ...stored, required: word.syncSet }
      else stored)

  /// An assumption: a node that has lost its promise, or was fenced in its place, reaches no registry that this promise has replaced.
  pure def reaches(t: State, r: str, n: str): bool =
    val offer = t.registries.get(r).offer
    val owed = t.owed.get(n)
    not(t.nodes.get(n).off) and
      (offer == owed or offer.generation > owed.generation or t.nodes.get(n).disk.promise == owed or t.mutant == "replacedRegistryReached")

  /// A registry that decides sends its record. That tells a new process the highest token.
  pure def tell(t: State, r: str, n: str): State =
    val word = t.registries.get(r).word
    val node = t.nodes.get(n)
    val isNews = not(node.told) or node.disk.record.version != word.version or node.disk.record.signer != word.signer
    if (t.registries.get(r).phase == "deciding" and isNews and t.reaches(r, n) and not(t.isVoid(node.disk, word)))
      t.withNode(n, { ...node, told: true }).learn(n, word) else t

  /// Without a registry, all other nodes tell it. An emptied node neither asks them nor answers.
  pure def askPeers(t: State, n: str): State =
    val node = t.nodes.get(n)
    val informed = NODES.fold(t, (u, o) => u.learn(n, t.nodes.get(o).disk.grant))
    if (not(node.told) and node.disk.whole and NODES.forall(o => not(t.nodes.get(o).off) and (t.nodes.get(o).disk.whole or t.mutant == "emptiedPeerAnswers")))
      informed.withNode(n, { ...informed.nodes.get(n), told: true }) else t

  /// RG2: a restarted master reads the logs of its sync set. Under the token on its disk, it reads and requires all nodes.
  pure def resume(t: State, n: str): State =
    val node = t.nodes.get(n)
    val grant = node.disk.grant
    val required = if (grant.nonce.in(node.asked)) node.required else NODES
    val log = longer(t.longest(n, required), t.others.blocks)
    if (not(node.current) and grant.master == n and not(grant.isMarked()) and required.forall(o => t.counts(o, grant))
      and t.covers(log, required) and not(t.lacksVote(log))) t.withNode(n, { ...node, required: required }).following(n, required, log) else t

  /// The links to these nodes and to the other members open, and the master takes what they have.
  pure def hear(t: State, n: str, some: Set[str]): State =
    val node = t.nodes.get(n)
    val on = some.union(Set(n)).filter(o => not(t.nodes.get(o).off))
    val whole = t.longest(n, on)
    val fetched = if (t.mutant == "onlyBlocksFetched" and not(t.isAlone)) longer(node.disk.log, whole.exclude(Set(highest(whole)))) else whole
    val log = longer(fetched, t.others.blocks)
    if (not(node.leads) or node.disk.grant.isMarked() or node.heard.size() == PARTIES.size()) t
    else t.withNode(n, { ...node, heard: node.heard.union(on).union(if (t.lacksVote(log)) Set() else Set(OTHERS)) }).following(n, Set(n), log)

  // ---- A registry that decides. It checks no promise, because a request may have left before it. ----

  /// RG2: an empty registry founds the cluster when no node has a grant.
  pure def found(t: State, r: str): State =
    val first = if (t.mutant == "founderSuffices") Set("a") else if (t.mutant == "laterNodeUnnamed") Set("a", "b") else NODES
    def isNew(n: str): bool = t.nodes.get(n).disk.grant.token == 0 and t.nodes.get(n).disk.generationOf() == 0
    val founded = t.deciding(r, { ...NO_WORD, token: 1, nonce: t.ids, founding: t.ids, master: "a", syncSet: Set("a") })
    val disk = { ...BLANK, whole: true }.storing(founded.registries.get(r).word)
    if (t.registries.get(r).phase == "frozen" and t.registries.get(r).word.token == 0 and first.forall(n => isNew(n) and t.reaches(r, n)))
      { ...founded, unaware: t.unaware.union(if (NODES.forall(isNew)) NODES else Set()) }.forgetting().noting("founded")
        .withNode("a", { ...running(disk), leads: true, required: Set("a"), asked: Set(t.ids), heard: NODES })
    else t

  /// A current node of the sync set gets a clean grant, and so does a restarted master. Any other node gets a recovering one.
  pure def claim(t: State, r: str, n: str, recovers: bool): State =
    val registry = t.registries.get(r)
    val old = registry.word
    val node = t.nodes.get(n)
    val isClean = and {
      not(recovers), not(old.isMarked()), n.in(old.syncSet), node.disk.whole, node.current or n == old.master and node.disk.log.size() >= registry.length,
    }
    val token = 100 * registry.offer.generation + old.token % 100 + 1
    val granted = if (isClean) { ...old, syncSet: old.syncSet.exclude(Set(old.master)).union(Set(n)) }
      else { ...old, syncSet: Set(n), mark: if (old.isMarked()) old.mark else { ...NO_MARK, logs: old.syncSet } }
    if (registry.phase == "deciding" and node.told and t.reaches(r, n) and node.disk.grant.token < token)
      t.withNode(n, { ...node, asked: node.asked.union(Set(t.ids)) }).deciding(r, { ...granted, token: token, nonce: t.ids, master: n }) else t

  pure def hasMaster(t: State, r: str): bool =
    val word = t.registries.get(r).word
    val master = t.nodes.get(word.master)
    t.registries.get(r).phase == "deciding" and master.leads and word.nonce.in(master.asked) and master.disk.grant == word

  /// Removes a standby, or brings a node up to date and adds it. Its master requires both until it learns the answer.
  pure def reshape(t: State, r: str, n: str): State =
    val word = t.registries.get(r).word
    val master = t.nodes.get(word.master)
    if (not(t.hasMaster(r)) or n == word.master or word.isMarked()) t
    else if (n.in(word.syncSet)) t.deciding(r, { ...word, syncSet: word.syncSet.exclude(Set(n)) })
    else if (not(t.attaches(n, word))) t
    else t.withNode(word.master, { ...master, required: master.required.union(Set(n)) }).following(word.master, Set(n), master.disk.log)
      .deciding(r, { ...word, syncSet: word.syncSet.union(Set(n)) })

  /// RC3: these nodes store the token and show their logs. The recovery ends by all logs of the mark, by the fallback, or by an operator.
  /// An operator first fences the nodes of the mark that do not answer, and consents to the loss of what no log and no other member has shown.
  pure def endRecovery(t: State, r: str, some: Set[str], byOperator: bool): State =
    val word = t.registries.get(r).word
    val mark = word.mark
    val reached = some.union(Set(word.master)).filter(o => t.attaches(o, word))
    val read = reached.intersect(mark.logs).exclude(mark.missing).filter(o => t.nodes.get(o).disk.whole)
    val log = longer(t.longest(word.master, read), t.others.blocks)
    val withVote = longer(log, t.others.blocks.union(t.others.vote))
    val isBelieved = read.size() > 0 and (log.size() >= t.registries.get(r).length or t.mutant == "lengthNotKnown")
    val hasWitnesses = t.others.standing.in(Set("witness", t.mutant))
    val mayFallBack = mark.by == "" or hasWitnesses and (mark.by == "restore" or t.mutant == "fallbackAfterFence")
    val isOrdered = byOperator or t.mutant == "orderOutlivesLoss" and "ordered".in(t.events)
    val taken = if (isOrdered and t.mutant != "votesNotAdopted") withVote else log
    val ends = if (isOrdered) mark.logs.union(mark.missing).forall(o => o.in(reached) or t.nodes.get(o).off)
      else isBelieved and (read == mark.logs and mark.missing.size() == 0 or mayFallBack) and not(t.lacksVote(log))
    if (not(word.isMarked() and t.hasMaster(r))) t else
      val shown = reached.fold(t, (u, o) => u.learn(o, word))
      if (not(ends and t.covers(log, read))) shown
      else { ...shown, consented: t.consented.union(if (byOperator) t.acknowledged.exclude(withVote) else Set()) }
        .following(word.master, Set(word.master), taken).withRegistry(r, { ...t.registries.get(r), length: taken.size() })
        .deciding(r, { ...word, mark: NO_MARK }).noting(if (isOrdered) "ordered" else if (mark.by == "restore") "witnessed" else "")

  // ---- A restore ----

  /// A registry that decides offers again when node `n` shows something newer, such as a late grant. Other nodes may have promised more.
  pure def offer(t: State, r: str, n: str): State =
    val registry = t.registries.get(r)
    val disk = t.nodes.get(n).disk
    val seen = highest(Set(disk.generationOf(), disk.grant.token / 100))
    val made = { generation: highest(Set(seen, registry.offer.generation)) + 1, id: t.ids }
    val isPassed = registry.phase == "offering" and seen == registry.offer.generation and disk.promise != registry.offer
    if (registry.phase == "frozen" or seen > registry.offer.generation or isPassed or registry.phase == "deciding" and disk.grant.token > registry.word.token)
      { ...t.withRegistry(r, { ...registry, phase: "offering", offer: made, shown: Map() }), ids: t.ids + 1 } else t

  pure def promise(t: State, r: str, n: str): State =
    val registry = t.registries.get(r)
    val node = t.nodes.get(n)
    if (registry.phase == "offering" and t.reaches(r, n) and registry.offer.generation > highest(Set(node.disk.generationOf(), node.disk.grant.token / 100)))
      { ...t, owed: t.owed.set(n, registry.offer) }.withNode(n, { ...node, disk: { ...node.disk, promise: registry.offer } })
        .withRegistry(r, { ...registry, shown: registry.shown.put(n, node.disk) }) else t

  /// Adopts the highest grant with its newest record. Any emptied or fenced node may have been master unseen, so its log is missing.
  pure def complete(t: State, r: str): State =
    val registry = t.registries.get(r)
    val promised = registry.shown.keys()
    val fenced = NODES.exclude(promised).filter(n => t.nodes.get(n).off)
    val words = promised.fold([registry.word], (words, n) => words.concat([registry.shown.get(n).grant, registry.shown.get(n).record]))
    val best = words.foldl(NO_WORD, (best, word) =>
      if (t.mutant == "versionDecides") (if (word.version > best.version) word else best) else if (word.isGrant()) higher(best, word) else best)
    val kept = words.select(word => word.signer.generation > best.token / 100 and word.mark.by != "" and t.mutant != "markNotStored")
    def isEmptied(disk: Disk): bool = if (t.mutant.in(Set("emptiedUntilTold", "markNotStored"))) disk.record.token == 0 else not(disk.whole)
    val emptied = promised.filter(n => isEmptied(registry.shown.get(n)) and t.mutant != "emptiedIgnored")
    val away = if (t.mutant == "fencedOutsideIgnored") fenced.intersect(best.syncSet) else fenced
    val added = { logs: Set(), missing: emptied.union(away), by: if (away.size() > 0) "fence" else if (emptied.size() > 0) "restore" else "" }
    val mark = kept.foldl(joined(added, if (t.mutant == "markNotSigned") NO_MARK else best.mark), (mark, word) => joined(mark, word.mark))
    val awaited = if (t.mutant == "syncSetSuffices") best.syncSet else NODES
    if (registry.phase == "offering" and awaited.subseteq(promised.union(fenced)) and best.token > 0
      and (emptied.size() == 0 or not(t.isAlone) or t.mutant == "aloneGoesOn"))
      { ...t, owed: fenced.fold(t.owed, (owed, n) => owed.set(n, registry.offer)) }.noting(if (kept.length() > 0) "kept" else "")
        .deciding(r, { ...best, promised: promised, mark: if (mark.by != "" and mark.logs.size() == 0) { ...mark, logs: best.syncSet } else mark })
    else t

  // ---- Faults ----

  /// A node runs on, restarts, restarts on an old or an empty disk, or is off and fenced.
  pure def meeting(t: State, n: str, fate: str): State =
    val node = t.nodes.get(n)
    val copy = t.copies.get(n)
    if (fate == "runs") t
    else if (fate == "restarts") t.withNode(n, started(node.disk))
    else if (fate == "fenced") t.withNode(n, { ...started(node.disk), off: true })
    else if (fate == "empty") t.withNode(n, started(BLANK))
    else { ...t.withNode(n, started(copy)), unaware: t.unaware.union(if (copy.whole and not(t.acknowledged.subseteq(copy.log))) Set(n) else Set()) }

  /// The address leads to the same registry, an empty one, a backup, or the second one. An assumption: a backup starts frozen.
  pure def replacing(t: State, fate: str): State =
    if (fate == "runs") t
    else if (fate == "empty") t.withRegistry(t.address, EMPTY)
    else if (fate == "second") { ...t, address: if (t.address == "x") "y" else "x" }
    else t.withRegistry(t.address, if (t.mutant == "backupNotFrozen") t.backup else { ...t.backup, phase: "frozen", length: 0 })

  /// The other members lose the open vote by a restart, or everything. On old disks they remain witnesses.
  pure def lapsing(t: State, fate: str): State =
    if (t.isAlone or fate == "runs" or t.others.standing != "witness") t
    else if (fate.in(Set("restarts", "old")))
      { ...t, others: if (fate == "old") NO_OTHERS else { ...t.others, vote: Set() }, unaware: t.unaware.union(Set(OTHERS)) }
    else { ...t, others: { ...NO_OTHERS, standing: fate }, unaware: t.unaware.exclude(Set(OTHERS)) }

  /// The limit, noted after each fault: no party has the entry, and nothing shows the loss.
  pure def forgetting(t: State): State =
    val kept = NODES.fold(t.others.blocks.union(t.others.vote), (kept, n) => kept.union(t.nodes.get(n).disk.log))
    if (t.holders.subseteq(t.unaware) or OTHERS.in(t.unaware)) { ...t, forgotten: t.forgotten.union(t.acknowledged.exclude(kept)) } else t

  pure def copying(t: State): State = { ...t, copies: NODES.mapBy(n => t.nodes.get(n).disk), backup: t.registries.get(t.address) }

  // ---- Starts ----

  /// Node a leads, b is its standby, and c follows. Each party has been copied.
  pure def withStandby(mutant: str): State =
    val empty: State = {
      mutant: mutant, isAlone: false, nodes: NODES.mapBy(_ => started(BLANK)), registries: REGISTRIES.mapBy(_ => EMPTY), words: Set(),
      others: NO_OTHERS, copies: Map(), backup: EMPTY, owed: NODES.mapBy(_ => NO_OFFER),
      acknowledged: Set(), consented: Set(), forgotten: Set(), holders: NODES, unaware: Set(), events: Set(), address: "x", stage: 0, ids: 1,
    }
    val t = empty.deciding("x", { ...NO_WORD, token: 1, nonce: 1, founding: 1, master: "a", syncSet: Set("a", "b") })
    val node = running({ ...BLANK, whole: true }.storing(t.registries.get("x").word))
    { ...t, nodes: NODES.mapBy(_ => node).set("a", { ...node, leads: true, required: Set("a", "b"), asked: Set(1) }) }.copying()
  pure def holding(t: State, n: str, also: Set[str]): State = t.tell("x", n).hear(n, Set()).hold(n, also).hold(n, also)
  pure def together(mutant: str): State = withStandby(mutant).holding("a", Set())
  /// Node a has gone on without b, which knows nothing of its removal.
  pure def loneMaster(mutant: str): State = withStandby(mutant).reshape("x", "b").holding("a", Set())
  pure def laterCopy(mutant: str): State = withStandby(mutant).reshape("x", "b").holding("a", Set("c"))
  /// Node b has taken over unseen, and a still runs.
  pure def hiddenStandby(mutant: str): State = withStandby(mutant).claim("x", "b", false).holding("b", Set())
  /// Node c has taken over unseen, after an addition of which a never heard the answer.
  pure def hiddenThird(mutant: str): State =
    withStandby(mutant).reshape("x", "c").claim("x", "c", false).tell("x", "c").reshape("x", "b").holding("c", Set())
  pure def recovering(mutant: str): State = together(mutant).claim("x", "c", true).tell("x", "c")

  pure def restored(t: State): State = NODES.fold(t.offer(t.address, "a"), (u, n) => u.promise(t.address, n)).complete(t.address)
  /// The second registry has granted b. The first one has removed b, and goes on with a, which has heard of neither.
  pure def twoRegistries(mutant: str): State =
    together(mutant).copying().reshape("x", "b").claim("x", "a", false).claim("x", "a", false).replacing("second").restored()
      .claim("y", "b", false).tell("y", "b").hear("b", NODES).hold("b", Set())

  pure def afterOrder(mutant: str): State =
    loneMaster(mutant).meeting("a", "fenced").claim("x", "b", true).tell("x", "b").endRecovery("x", NODES, true).holding("b", Set())

  // These starts follow a disaster that rounds seldom draw, and begin without another one.
  pure def after(t: State, registryFate: str): State = { ...t.replacing(registryFate), stage: 1 }
  pure def backAtFirst(mutant: str): State = twoRegistries(mutant).after("second")
  pure def fencedMaster(mutant: str): State = loneMaster(mutant).meeting("a", "fenced").after("empty")
  pure def fencedThird(mutant: str): State = hiddenThird(mutant).meeting("c", "fenced").after("empty")
  pure def oldMaster(mutant: str): State = laterCopy(mutant).meeting("a", "old").lapsing("restarts").after("empty")
  pure def midRecovery(mutant: str): State = loneMaster(mutant).claim("x", "c", true).tell("x", "c").after("empty")
  pure def emptiedStandby(mutant: str): State = hiddenStandby(mutant).meeting("b", "empty").lapsing("forgetfulWitness").after("empty")
  pure def refounded(mutant: str): State = NODES.fold(together(mutant), (t, n) => t.meeting(n, "empty")).after("empty").found("x")
  pure def unseenMaster(mutant: str): State = hiddenThird(mutant).after("empty").offer("x", "a").promise("x", "a").promise("x", "b").complete("x")
  pure def emptiedMaster(mutant: str): State = loneMaster(mutant).meeting("a", "empty").after("runs")
  pure def noWitnesses(mutant: str): State = emptiedMaster(mutant).lapsing(mutant).after("empty")
  pure def secondRestore(mutant: str): State = emptiedMaster(mutant).lapsing("forgetfulWitness").after("empty").restored().tell("x", "a").after("empty")
  pure def emptiedFollower(mutant: str): State = emptiedMaster(mutant).claim("x", "c", true).tell("x", "c").tell("x", "a").follow("c", NODES).after("empty")
  pure def emptiedAndTold(mutant: str): State = together(mutant).meeting("a", "empty").meeting("b", "old").tell("x", "a").after("empty")
  pure def twoSwitches(mutant: str): State =
    withStandby(mutant).claim("x", "b", false).tell("x", "b").reshape("x", "c").claim("x", "c", false).holding("c", Set())
      .meeting("b", "old").meeting("c", "empty").after("empty")

  /// The cluster is one of several members, or the only one. From `withStandby`, it first goes to any start without a fault.
  action begin(from: State, name: str): bool =
    nondet start = 1.to(6).oneOf()
    val m = from.mutant
    val t = if (from.acknowledged.size() > 0) from else if (start == 1) together(m) else if (start == 2) loneMaster(m) else if (start == 3) laterCopy(m)
      else if (start == 4) hiddenStandby(m) else if (start == 5) hiddenThird(m) else recovering(m)
    any { s' = t, s' = { ...t, isAlone: true, others: NO_OTHERS }.forgetting() }
  action init = begin(withStandby(""), "")
  action initAfterFaults = any {
    begin(twoRegistries(""), ""), begin(afterOrder(""), ""), begin(backAtFirst(""), ""), begin(fencedMaster(""), ""), begin(fencedThird(""), ""),
    begin(oldMaster(""), ""), begin(emptiedStandby(""), ""), begin(unseenMaster(""), ""), begin(emptiedMaster(""), ""), begin(secondRestore(""), ""),
    begin(emptiedFollower(""), ""), begin(emptiedAndTold(""), ""), begin(twoSwitches(""), ""), begin(midRecovery(""), ""), begin(refounded(""), ""),
  }

  // ---- Steps ----

  /// Steps drawn at random seldom complete a restore. So they come in rounds, and each reaches only some nodes, or none: several rounds give any order.
  pure val ROUND = [
    "fault", "found", "ask", "resume", "offer", "promise", "complete", "learn", "tell", "follow", "hold", "claim", "tell", "resume", "follow", "end",
    "tell", "hear", "hold", "reshape", "tell", "hold", "copy",
  ]
  pure val NODE_FATES = ["runs", "runs", "restarts", "old", "old", "empty", "empty", "fenced"]
  pure val REGISTRY_FATES = ["runs", "empty", "old", "second"]
  pure val OTHERS_FATES = ["runs", "runs", "runs", "restarts", "old", "forgetfulWitness", "orderedWitness", "supersededWitness"]

  /// Each party's fate is one octal digit of `dice`.
  pure def disaster(t: State, dice: int): State =
    t.meeting("a", NODE_FATES[dice % 8]).meeting("b", NODE_FATES[dice / 8 % 8]).meeting("c", NODE_FATES[dice / 64 % 8])
      .lapsing(OTHERS_FATES[dice / 512 % 8]).replacing(REGISTRY_FATES[dice / 4096 % 4]).forgetting()

  pure def performing(t: State, what: str, r: str, n: str, some: Set[str], dice: int): State =
    if (what == "tell") some.fold(t, (u, o) => u.tell(r, o))
    else if (what == "hold") some.fold(t, (u, o) => u.hold(o, if (dice % 2 == 0) Set() else Set(n)))
    else if (what == "follow") NODES.fold(t, (u, o) => u.follow(o, some))
    else if (what == "resume") some.fold(t, (u, o) => u.resume(o))
    else if (what == "hear") NODES.fold(t, (u, o) => u.hear(o, if (dice % 3 == 0) Set(n) else some))
    else if (what == "ask") some.fold(t, (u, o) => u.askPeers(o))
    else if (what == "found") (if (some.size() > 0) t.found(r) else t)
    else if (what == "offer") (if (some.size() > 0) t.offer(r, n) else t)
    else if (what == "promise") some.fold(t, (u, o) => u.promise(r, o))
    else if (what == "complete") (if (some.size() > 0) t.complete(r) else t)
    else if (what == "claim") (if (t.hasMaster(r) and dice % 2 == 0) t else t.claim(r, n, dice % 7 == 0))
    else if (what == "end") t.endRecovery(r, some, dice % 3 == 0)
    else if (what == "reshape") (if (dice % 2 == 0) t.reshape(r, n) else t)
    else if (what == "copy") (if (dice % 3 == 0) t.copying() else t)
    else t

  action step =
    nondet dice = 0.to(16383).oneOf()
    nondet chance = 1.to(100).oneOf()
    nondet n = NODES.oneOf()
    nondet drawn = NODES.powerset().oneOf()
    val what = ROUND[s.stage % ROUND.length()]
    val r = if (chance % 16 != 0) s.address else if (s.address == "x") "y" else "x"
    val t = { ...s, stage: s.stage + 1 }
    all {
      not("limit".in(s.events)),
      if (what == "learn") { nondet word = s.words.oneOf() s' = t.learn(n, word) }
      else s' =
        if (s.stage == 0 or what == "fault" and chance <= 25) t.disaster(dice)
        else if (what == "fault" and chance <= 50 or chance == 99) t.meeting(n, NODE_FATES[dice % 8]).replacing(REGISTRY_FATES[dice / 8 % 4]).forgetting()
        else t.performing(what, r, n, if (chance <= 25) drawn else NODES, dice),
    }

  // ---- What must hold, and what must be reachable ----

  /// No acknowledged block is replaced, and no vote is contradicted, unless an operator has consented or every party has forgotten it.
  val nothingReplacedWithoutConsent = not("replaced".in(s.events))

  val holdsAfterRestore = highest(s.acknowledged) > 100000
  val holdsAfterTwoRestores = highest(s.acknowledged) > 200000
  val twoRegistriesDecide = REGISTRIES.forall(r => s.registries.get(r).phase == "deciding")
  val witnessesEndRecovery = holdsAfterRestore and "witnessed".in(s.events)
  val operatorConsents = holdsAfterRestore and s.consented.size() > 0
  val markIsKept = "kept".in(s.events)
  val foundedAgain = "founded".in(s.events)
  val limitReached = "limit".in(s.events)
}
