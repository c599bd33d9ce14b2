// -*- mode: Bluespec; -*-
/// The state of the model: one cluster of three nodes, its registry, and the part of the other three clusters that recovery needs.
module state {
  type Node = str
  type Cluster = str

  /// One entry of a node's log. `barrier` opens a mastership, `vote` is the cluster's vote at a height, `decided` says
  /// that this height is certified. `read` says that a recovering master has read the log of the node `from`, and which
  /// vote binds since then (0 for none). `life` distinguishes the processes of one node: two of them never write the same entry.
  type Entry = { kind: str, epoch: int, life: int, height: int, value: int, from: Node }

  /// What the registry recorded at one version. `life` is that of the claiming process and stands for the nonce of its claim (EL5).
  type View = {
    epoch: int, version: int, master: Node, life: int, syncSet: Set[Node],
    recovering: bool, lastClean: { epoch: int, syncSet: Set[Node] }
  }

  /// A claim (`silence`, `own`, `lost`), a `reshape` or the end of a recovery (`recovered`) on its way to the registry.
  /// It may arrive after its process has died. `epoch` is the requested epoch for a claim, and otherwise the sender's own.
  /// `recover`: the claimant asks for a recovering grant.
  type Request = { kind: str, epoch: int, version: int, node: Node, life: int, syncSet: Set[Node], recover: bool }

  /// An acknowledgement on its way from a follower to its master.
  type Ack = { from: Node, to: Node, epoch: int, length: int }

  /// A signed vote on its way from a master to its standby (GU2). `log` ends with the entry of that vote, and stands for the entry's index and hash.
  type Offer = { from: Node, to: Node, log: List[Entry] }

  /// The required set as stored on a master's disk (RG4).
  type Required = { epoch: int, version: int, syncSet: Set[Node], pending: Set[Node] }

  type Host = {
    // On disk. `synced`: the number of synced log entries. Later entries are lost with the process. `crossed`: the
    // recovering epoch, or a later one, to whose master this log has been given up (RC3).
    promised: int, holder: Node, marked: bool, crossed: int, log: List[Entry], synced: int, required: Required,
    // In memory. `current`: this process has led, or has had the whole log of a leading master. `heard`: the nodes that
    // have named no higher epoch to this process. `linked`: it is attached to its master.
    role: str, life: int, known: int, current: bool, heard: Set[Node], linked: bool,
    // A master, per follower. `acked`: -1 when it is not attached. `had`: what it last showed or acknowledged, -1 when
    // nothing. `told`: how far the stream has told it that the log is held.
    held: int, acked: Node -> int, had: Node -> int, told: Node -> int, asked: Set[Node], suspects: Set[Node],
    // A master that has resumed its epoch after a restart requires every node.
    everyNode: bool
  }

  /// A snapshot of a node's disk, as the node is after a crash. `slot` is its number.
  type Copy = { slot: int, node: Node, host: Host }

  /// Another cluster: the highest recovering epoch that it has acknowledged, and its working height at that time.
  type Peer = { knows: int, said: int }

  /// `life` is that of the process that has released it.
  type Vote = { epoch: int, life: int, height: int, value: int }

  type State = {
    mutant: str,
    views: List[View],
    hosts: Node -> Host,
    requests: Set[Request],
    acks: Set[Ack],
    offers: Set[Offer],
    // Nodes with an open session to the registry.
    online: Set[Node],
    crashes: int,
    copies: Set[Copy],
    // The node of each put-back so far.
    putBacks: List[Node],
    // Nodes whose disk was put back, until they are current again.
    old: Set[Node],
    peers: Cluster -> Peer,
    // For each decided height, the epoch of this cluster in its header.
    chain: List[int],
    // The same for the next block, after the votes that decide it are cast and before any node has counted them; -1 when there is none.
    forming: int,
    // Votes that have left the cluster.
    released: Set[Vote],
    // The longest prefix ever held under a mastership since `truthFrom`, the last recovering epoch.
    truth: List[Entry],
    truthFrom: int,
    // During a recovery: the same for the masterships before it. The last of them may still run.
    former: List[Entry],
    formerFrom: int,
    // During a recovery: the nodes of the mark whose disks were not old when it began, and were not put back since.
    intact: Set[Node]
  }

  pure val NODES: Set[Node] = Set("a", "b", "c")
  pure val CLUSTERS: Set[Cluster] = Set("c2", "c3", "c4")
  pure val VALUES = Set(1, 2)
  pure val EPOCHS = 5
  pure val CRASHES = 2
  pure val SLOTS = Set(1, 2)
  pure val PUT_BACKS = 3
  pure val HEIGHTS = 4
  pure val LOG = 16
  pure val REQUESTS = 3

  pure def min(a: int, b: int): int = if (a < b) a else b
  pure def max(a: int, b: int): int = if (a > b) a else b
  pure def highest(numbers: Set[int]): int = numbers.fold(0, max)

  pure def prefix(log: List[Entry], end: int): List[Entry] = log.slice(0, end)
  pure def isPrefix(part: List[Entry], whole: List[Entry]): bool =
    part.length() <= whole.length() and prefix(whole, part.length()) == part
  /// Length of the common part of two logs.
  pure def common(one: List[Entry], other: List[Entry]): int =
    one.indices().fold(0, (most, i) =>
      if (i < other.length() and isPrefix(prefix(one, i + 1), other)) max(most, i + 1) else most)

  /// The highest decided height in the log.
  pure def tip(log: List[Entry]): int =
    log.foldl(0, (most, e) => if (e.kind == "decided") max(most, e.height) else most)
  /// The vote of a log at a height. The last one written counts; 0 when there is none.
  pure def voteAt(log: List[Entry], height: int): int =
    log.foldl(0, (vote, e) => if (e.height == height and e.kind != "decided") e.value else vote)
  pure def lastEpoch(log: List[Entry]): int =
    if (log.length() == 0) 0 else log[log.length() - 1].epoch

  pure def now(s: State): View = s.views[s.views.length() - 1]
  pure def viewsOf(s: State): Set[View] = s.views.indices().map(i => s.views[i])
  pure def leads(h: Host): bool = h.role == "leading"
  /// A master that is not current reads the logs of its required set before it leads.
  pure def returns(h: Host): bool = h.role == "returning"
  pure def isMaster(h: Host): bool = leads(h) or returns(h)
  pure def runs(h: Host): bool = h.role != "down"
  pure def onDisk(h: Host): List[Entry] = prefix(h.log, h.synced)
  /// Entries that are held and on this node's own disk, so that they may have left the cluster.
  pure def sure(h: Host): List[Entry] = prefix(h.log, min(h.held, h.synced))
  /// The same once the barrier of this mastership is held. Before that, a master only knows what was held under its predecessors.
  pure def secured(h: Host): List[Entry] = {
    val end = min(h.held, h.synced)
    if (end > 0 and h.log[end - 1].epoch == h.promised and h.log[end - 1].life == h.life) prefix(h.log, end) else []
  }
  /// The grant that started an epoch.
  pure def grantOf(s: State, epoch: int): View =
    s.views.foldl(s.views[0], (found, v) =>
      if (v.epoch == epoch and (found.epoch != epoch or v.version < found.version)) v else found)
  /// RC3: a node that promised a recovering epoch must show its log before any of it is cut.
  pure def owesItsLog(s: State, n: Node, h: Host): bool =
    h.holder != n and h.crossed != h.promised and grantOf(s, h.promised).recovering
}
