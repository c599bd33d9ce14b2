/**
 * Every alert of a node and of the control plane, and what follows from it. `/health` lists problems in the order of this table. The general rules for
 * Prometheus and docs/reference/alerts.md are made from it: `UPDATE_MANUAL=1 npm run test:tidy`.
 */

import type { AuthorityAlert } from '../core/mastership/registry/alerts.ts'
import type { Act } from '../formats/remedy.ts'

export interface AlertRow {
  /**
   * What it does to `/health`. With a warning, the answer is still 200. `unhealthy-master` is a warning on the other nodes. Null: no node raises it.
   */
  readonly health: 'unhealthy' | 'unhealthy-master' | 'warning' | null
  /** What the rules for Prometheus do. `webhook`: it has no gauge. Null: an operator has asked for this state, so only `/health` shows it. */
  readonly notify: 'page' | 'warn' | 'webhook' | null
  /** EL9: a master with this alert does not go home. False where waiting does not help, and a switch does no harm. */
  readonly blocksHome: boolean
  /** Prometheus reports it only when it has lasted so long. */
  readonly waitsMinutes?: number
  /** The rule in `monitoring/alerts.yml` that finds it by another metric, in place of `BatonNodeAlert`. */
  readonly rule?: string
  readonly traits?: readonly AlertTrait[]
  /** HI1: what stuck background work means. Its message begins with this. */
  readonly effect?: string
  /** DG4: what ends it, and what to try next. Empty: it reports something that is over. */
  readonly fix: readonly AlertFix[]
  /** The alerts of the same node that end with it. */
  readonly explains?: readonly string[]
  /** The key of baton.toml that `fix-setting` means. */
  readonly setting?: string
  /** For the manual, in Markdown. */
  readonly meaning: string
  readonly remedy: string
}

export type AlertFix = Act | 'wait' | 'rebuild'

export type AlertTrait =
  /** About the chain of an engine. It also counts after the member has left Baton's own chain. */
  | 'of-engine'
  /** Only about Baton's own chain, and without effect on a validator. A network that exists for one validator does not raise it (SG10). */
  | 'of-ledger'
  /** LM7: still of concern while a node waits for room on its disk. */
  | 'of-disk'
  /** Its gauge exists from the start of a node, as 0. */
  | 'starts-at-zero'
  /** Only repeats a `Voting`, which status and console show by themselves. */
  | 'of-voting'
  /** The diagnosis finds the same cause by itself, and does not repeat the alert. */
  | 'own-problem'
  /** The line about what a node waits for says the same. */
  | 'of-wait'
  /** Left out once the control plane has named a split as the cause, because its remedy is then wrong. */
  | 'sign-of-cut'
  /** A warning that can keep the node from catching up or taking over, and so explains such a problem. */
  | 'holds-up'
  /** A key may be in use twice. It always pages, and only a lost vote comes before it in the diagnosis. */
  | 'of-safety'

// The usual kinds of alerts.
const FAULT = { health: 'unhealthy', notify: 'page', blocksHome: true } as const
const FAULT_OF_MASTER = { health: 'unhealthy-master', notify: 'page', blocksHome: true } as const
const URGENT = { health: 'warning', notify: 'page', blocksHome: true } as const
const WARNING = { health: 'warning', notify: 'warn', blocksHome: false } as const
const EVENT = { health: null, notify: 'webhook', blocksHome: false } as const

function stuck(effect: string, ...traits: readonly AlertTrait[]) {
  return { ...WARNING, waitsMinutes: 1, traits: ['starts-at-zero', ...traits], effect } as const
}

const TABLE = {
  // The engine beside a node.
  'not-voting': {
    ...FAULT_OF_MASTER,
    traits: ['of-engine', 'starts-at-zero', 'of-voting'],
    fix: ['fix-engine'],
    meaning:
      "The last three blocks of the engine's chain lack the vote of the cluster, or the engine of its master cannot take part.",
    remedy: "`baton explain` shows the master and each engine. Check the peers of the master's engine.",
  },
  'out-of-set': {
    ...FAULT_OF_MASTER,
    traits: ['of-engine', 'starts-at-zero', 'of-voting'],
    fix: ['decide'],
    meaning: 'The validator is jailed, or not in the validator set.',
    remedy: 'Fix the cause, then unjail the validator. Otherwise check its stake and `engine.key`.',
  },
  'engine-stalled': {
    ...FAULT_OF_MASTER,
    traits: ['of-engine', 'starts-at-zero', 'of-voting'],
    fix: ['fix-engine'],
    meaning: 'The engines get no new block: their chain has stalled, or they are cut off from it.',
    remedy: 'Compare the height with that of another validator; check the sentries.',
  },
  'votes-unknown': {
    ...FAULT_OF_MASTER,
    rule: 'BatonValidatorUnknown',
    traits: ['of-engine', 'starts-at-zero', 'of-voting'],
    fix: ['fix-engine'],
    meaning: 'No node can tell whether the cluster votes.',
    remedy: 'Check the master, and the RPC of each engine.',
  },
  'engine-missing': {
    ...FAULT_OF_MASTER,
    traits: ['of-engine'],
    fix: ['fix-setting'],
    setting: '[engine]',
    meaning: 'The cluster has an engine, and this node has none, so it is not elected.',
    remedy: '[Give it the engine](start/engines.md#a-node-without-the-engine).',
  },
  'engine-behind': {
    ...FAULT,
    traits: ['of-engine'],
    fix: ['fix-engine'],
    meaning:
      'The [CometBFT process](validator/cometbft.md) or [other engine](start/engines.md) of this node does not run, hangs, or lacks blocks, or the node lacks its share or a working [HSM](validator/hsm.md). The node cannot take over.',
    remedy: 'The message says why; see also the log of the engine.',
  },
  'signs-nothing': {
    ...FAULT,
    traits: ['of-engine'],
    fix: ['decide'],
    meaning:
      'The master refuses the requests of its CometBFT process: it does not know all that the validator has signed, the process runs another chain, or the refusals have lasted for ten seconds.',
    remedy:
      'The message says why, and names the command: [refused requests](validator/sign-state.md#refused-requests).',
  },
  'missed-blocks': {
    ...WARNING,
    rule: 'BatonValidatorMissesBlocks',
    traits: ['of-engine', 'starts-at-zero', 'of-voting'],
    fix: [],
    meaning: 'At least five of the last 100 blocks lack the vote of the validator.',
    remedy: 'If the master has not changed, check the load of its host, and its line.',
  },

  // The network and the mastership.
  'former-member': {
    ...FAULT,
    fix: ['decide'],
    meaning:
      'The member of this node has left the network, or was ejected. The node gets no blocks, and serves the chain as it was.',
    remedy: 'Stop the node when its copy is not needed any more.',
  },
  split: {
    ...URGENT,
    traits: ['starts-at-zero', 'own-problem'],
    fix: ['fix-network'],
    meaning: 'The network is [split](operate/splits.md), and the chain continues on the side of this node.',
    remedy: 'Fix the connection.',
  },
  'side-lost': {
    ...FAULT,
    traits: ['own-problem'],
    fix: ['decide'],
    meaning: 'The nodes that ran the chain are silent, and the others cannot continue by themselves.',
    remedy: '`baton status` names them, and [the ways out](operate/splits.md#if-the-chosen-side-is-lost).',
  },
  'cut-off': {
    ...FAULT,
    traits: ['starts-at-zero', 'own-problem'],
    fix: ['fix-network'],
    meaning:
      'The network is split, and this node reaches too few masters. The message says whether the chain continues elsewhere. It takes the place of `no-quorum`, `stalled` and `not-following`.',
    remedy: 'Fix the connection.',
  },
  'chain-stands': {
    ...URGENT,
    traits: ['own-problem', 'of-ledger'],
    fix: ['wait', 'decide'],
    meaning:
      'The chain has stalled: a block is due, and has not come for five seconds. The message names the members that do not vote, or have other results.',
    remedy: '[Start here](operate/operating.md#something-is-wrong-start-here).',
  },
  'no-quorum': {
    ...URGENT,
    traits: ['sign-of-cut', 'of-ledger'],
    fix: ['wait', 'fix-network'],
    meaning:
      'The node hears too few masters for a block. Either the chain has stalled, or the node is cut off from it.',
    remedy: '`baton status` names the nodes and sites without a link.',
  },
  'no-majority': {
    ...FAULT,
    fix: ['wait', 'fix-network'],
    meaning: 'A majority of the arbiter nodes is unreachable. A failover, and the removal of a lost standby, wait.',
    remedy: 'Start the other arbiter nodes; check the links to them.',
  },
  'no-master': {
    ...FAULT,
    traits: ['own-problem'],
    fix: ['wait', 'decide'],
    meaning: 'The node knows no master of its cluster yet.',
    remedy: '`baton explain`. Start the other nodes.',
  },
  revoked: {
    ...FAULT,
    fix: ['decide'],
    meaning: 'The owner has revoked the key of this node. The node gets no links, and cannot become master.',
    remedy:
      'Stop the node. If the revocation was a mistake, [give the node a new key](network/keys.md#replace-the-key-of-a-node).',
  },
  'authority-down': {
    ...FAULT,
    fix: ['fix-network', 'fix-setting'],
    setting: 'authority.url',
    meaning:
      'The control plane is unreachable, or refuses the node. A failover, and the removal of a lost standby, wait unless a linked node reaches the control plane.',
    remedy:
      'Check the outbound HTTPS connection of the host, and `/healthz` of the control plane. If the message names a limit of Cloudflare, [change the plan](network/deployment.md#what-the-control-plane-costs).',
  },
  resync: {
    ...FAULT,
    fix: ['wait', 'decide'],
    meaning: "The node's log is incomplete. The node copies the log again, and cannot be elected meanwhile.",
    remedy: 'Wait.',
  },
  restarted: {
    ...FAULT,
    traits: ['of-wait'],
    fix: ['wait', 'decide'],
    meaning: "A restarted follower does not know the highest epoch yet, or is a standby without its master's log.",
    remedy: 'Start the nodes that the message names: [restarts](operate/restarts.md#what-a-restarted-node-waits-for).',
  },
  returning: {
    ...FAULT,
    traits: ['of-wait'],
    fix: ['wait', 'decide'],
    meaning: 'A restarted master waits for other nodes, and does not vote yet.',
    remedy: 'Start the nodes that the message names: [restarts](operate/restarts.md#what-a-restarted-node-waits-for).',
  },
  'needs-every-node': {
    health: 'warning',
    notify: 'warn',
    blocksHome: true,
    waitsMinutes: 1,
    traits: ['starts-at-zero', 'of-wait'],
    fix: ['wait', 'decide'],
    meaning: 'The master has restarted without its arbiter, and votes only while every node of its cluster runs.',
    remedy: 'Bring the arbiter back. Stop no node meanwhile.',
  },
  recovering: {
    ...FAULT,
    traits: ['own-problem'],
    fix: ['wait', 'decide'],
    meaning: 'The master may lack votes of its predecessor, and does not vote yet.',
    remedy: 'Wait, or start the nodes that the message names, which ends the recovery early.',
  },
  stalled: {
    ...FAULT,
    traits: ['of-wait', 'sign-of-cut'],
    fix: ['wait', 'fix-host'],
    meaning: "A node that the master needs does not acknowledge the entries of the master's log.",
    remedy:
      'Check process, disk and link of the node that the message names. With `durability = "required"`, the cluster does not vote until a standby acknowledges.',
  },
  'not-following': {
    ...FAULT,
    traits: ['sign-of-cut'],
    fix: ['wait', 'fix-network'],
    meaning: "The node does not receive its master's log, or does not hear its master.",
    remedy: 'Check the link to the master, port 7100.',
  },
  'token-conflict': {
    ...FAULT,
    traits: ['of-safety'],
    fix: ['decide'],
    meaning:
      'Two grants name different masters for one token, or a node was granted against what its master had signed.',
    remedy:
      "Stop the node; the others take over. The authority's key may be [stolen](reference/security.md#what-a-stolen-control-plane-can-do).",
  },
  quarantined: {
    ...FAULT,
    traits: ['own-problem'],
    fix: ['decide'],
    meaning: 'The node is quarantined.',
    remedy: '[Quarantined nodes](operate/operating.md#quarantined-nodes).',
  },
  'order-waits': {
    ...FAULT,
    traits: ['own-problem'],
    fix: ['decide'],
    meaning:
      'The master was ordered away, but stays master, because no other node can take over. The arbiter also raises it while a master has [too many errors](operate/moves.md) and no standby could do better.',
    remedy:
      '`baton explain c1` says why. Start the standby (`systemctl start baton` on its host), end a pause (`baton resume c1`), or end the wait of a standby that has failed as master (`baton clear c1-n2`).',
  },
  'no-standby': {
    ...FAULT,
    traits: ['own-problem'],
    fix: ['wait', 'decide'],
    meaning: 'The master is alone in its sync set, or its standby has wrong results.',
    remedy: 'Start its standby; check the link between them. Rebuild a standby with wrong results.',
  },
  'failover-at-risk': {
    ...URGENT,
    blocksHome: false,
    fix: ['decide'],
    meaning:
      'A [probe](../shared/RULES.md#rg14-probes) of the control plane has found that no new connection can be made, its TLS certificate ends soon, or its disk is nearly full.',
    remedy:
      'Fix what the message names, and do not restart this node before. `baton control-plane check` repeats the probe.',
  },
  'cluster-frozen': {
    ...FAULT,
    traits: ['own-problem'],
    fix: ['decide'],
    meaning: 'The registry grants nothing.',
    remedy: '[Restore the registry](operate/recovery.md#the-control-plane).',
  },
  paused: {
    health: 'warning',
    notify: null,
    blocksHome: true,
    traits: ['own-problem'],
    fix: ['decide'],
    meaning: 'An operator has paused switches.',
    remedy: '`baton resume`, if the pause was forgotten.',
  },
  'certificate-expires': {
    ...FAULT,
    fix: ['decide'],
    meaning: 'The certificate ends within 30 days, or is signed by an owner key that was replaced.',
    remedy: '[Renew it](network/keys.md#renew-a-certificate).',
  },
  'revoked-master': {
    ...FAULT,
    traits: ['of-safety'],
    fix: ['decide'],
    meaning: "The master's key is revoked. Its votes count until another node has taken over.",
    remedy: 'Make sure that another node can: `baton explain`.',
  },
  'block-damaged': {
    ...WARNING,
    rule: 'BatonBlockDamaged',
    fix: ['wait', 'fix-host'],
    meaning:
      'A stored block differs from what the network has signed. The node does not serve it, and [fetches it again](network/nodes.md#damaged-blocks).',
    remedy: 'Check the disk.',
  },
  'last-copy': {
    ...URGENT,
    blocksHome: false,
    traits: ['starts-at-zero', 'of-ledger'],
    fix: ['decide'],
    meaning:
      'This node is to [drop old blocks](storage/retention.md#the-last-copy), and neither its cluster nor enough other members keep or archive them. So it keeps them, and its disk fills.',
    remedy: 'Let one node of the cluster archive them or keep all. If they may go, set `history.lastCopy = "drop"`.',
  },
  'backup-old': {
    ...URGENT,
    blocksHome: false,
    traits: ['starts-at-zero'],
    fix: ['back-up', 'decide'],
    meaning:
      'The newest [backup](storage/backup.md#back-up-every-day) is too old or missing, or the blocks that follow it are gone.',
    remedy:
      'Run the backup job, and read why it has failed. If the blocks after each backup are dropped, let a node archive them. To end the watch, remove `backup.maxAge`, and delete `data/last-backup.json`.',
  },
  'archive-gap': {
    ...WARNING,
    traits: ['starts-at-zero', 'of-ledger'],
    fix: ['decide'],
    meaning:
      'The [archive](storage/archives.md#a-gap) folder lacks blocks that this node does not have, or the node [cannot execute the later blocks](storage/copies.md#later-blocks-that-a-node-cannot-execute) of a folder. The message says which.',
    remedy:
      'Bring the missing files into the folder. If they are kept elsewhere, or are lost, set `archive.from`. After a restore, [follow its steps](storage/backup.md#after-the-loss-of-every-disk).',
  },

  // Background work (HI1).
  'history-stuck': {
    ...stuck('the earlier blocks cannot be fetched, so this node does not serve them', 'of-ledger'),
    fix: ['decide'],
    meaning:
      'No peer gives the [earlier blocks](network/nodes.md#how-a-new-node-gets-the-chain), or the disk lacks room for them. The message says which.',
    remedy:
      'Free space, or start a node that has all blocks. If all peers have dropped them, [fill the node from an archive](storage/archives.md#fill-a-node), or set `history.fetch = false`.',
  },
  'archive-stuck': {
    ...stuck('this node cannot archive its blocks, so it drops none of them'),
    fix: ['fix-files', 'fix-setting'],
    setting: 'archive.folder',
    explains: ['disk-full', 'disk-fills', 'retention-stuck'],
    meaning:
      'The [archive](storage/archives.md) folder is missing, full, read-only or silent, its files vanish, or a stored block is damaged.',
    remedy: 'The message says which. Act before the disk of the node is full.',
  },
  'retention-stuck': {
    ...stuck('this node cannot drop enough blocks, so its database grows', 'of-disk'),
    fix: ['decide'],
    meaning: 'The node cannot keep its [retention](storage/retention.md).',
    remedy: 'The message says why, and what to do.',
  },
  'snapshot-stuck': {
    ...stuck('the state of a peer cannot be copied'),
    fix: ['decide', 'fix-network'],
    meaning:
      'The state of a peer cannot be copied. Meanwhile the node executes the blocks that it lacks, if a peer has them.',
    remedy: 'The message says why. Check the links, and the disks of both nodes.',
  },
  'catch-up-stuck': {
    ...stuck('this node gets none of the blocks that it lacks', 'holds-up'),
    fix: ['fix-network', 'decide'],
    meaning: 'The node is behind, and gets no block.',
    remedy: 'Check its links, and that a peer has the block that the message names.',
  },
  'repair-stuck': {
    ...stuck('a damaged block cannot be replaced'),
    fix: ['decide', 'rebuild'],
    meaning: 'No peer gives the damaged block, or the damage lies in the database file around it.',
    remedy:
      'Start a node that has all blocks, or [rebuild this one](network/nodes.md#rebuild-a-node), as the message says.',
  },
  'upkeep-stuck': {
    ...stuck('background work on the data folder fails', 'of-disk'),
    fix: ['decide', 'fix-files'],
    meaning:
      'The node cannot check its blocks, extend the [index](ledger/reading.md#find-transactions), measure its disk, empty the journal of its database, or store one of its small files.',
    remedy:
      'The message says which, and what follows from it. Check the space, the permissions and the disk of the data folder, and end any program that reads `node.db`.',
  },
  'renewal-stuck': {
    ...stuck('the certificate of this node cannot be renewed'),
    fix: ['decide'],
    meaning: "The renewal of the node's certificate is due, and fails.",
    remedy: 'The message says why. [Renew it by hand](network/keys.md#renew-a-certificate) before it expires.',
  },
  'reload-stuck': {
    ...URGENT,
    blocksHome: false,
    traits: ['starts-at-zero'],
    effect: 'a file under [api] has a fault',
    fix: ['fix-files'],
    meaning:
      'A changed certificate, key or list under `[api]` [has a fault](operate/host.md#files-that-are-read-again). The old certificate stays in use. Of a list, only the good entries count, so a client may be locked out.',
    remedy: 'The message names the file. Fix it before the next start.',
  },
  'api-name-unknown': {
    ...WARNING,
    // Not `fix-setting`: any client can cause it, and must not stop a roll with that.
    fix: ['decide'],
    meaning:
      'A client has used an unknown host name for the API. Without `api.names`, the node accepts any name, so a web page in a browser could reach it.',
    remedy: 'List the right names in `api.names`, and restart the node. It then refuses all others.',
  },
  'members-stuck': {
    ...stuck('this node and the control plane cannot exchange a change of the members'),
    fix: ['decide'],
    meaning:
      'This node cannot give a change of the members to the control plane, or cannot get one from it. Until then a newcomer gets no master, and a former member keeps its sessions.',
    remedy:
      'The message says why. [Check the control plane](network/control-plane.md#check-it) from the host of this node.',
  },
  'history-differs': {
    ...URGENT,
    blocksHome: false,
    fix: ['decide'],
    meaning:
      'The chain has [forked](storage/copies.md#a-fork). Or the chain of this node contradicts a change of the members that the node or the control plane has a proof of. Blocks were lost, and no [continuation](operate/recovery.md#roll-back-blocks) has given them up. Newcomers cannot start, and proofs may not verify.',
    remedy:
      'Delete and rebuild nothing yet. If the message names no fork, see [when the histories differ](operate/recovery.md#when-the-histories-differ).',
  },
  'activation-stuck': {
    ...stuck('this observer was promoted, but does not get its vote'),
    fix: ['decide'],
    meaning:
      'The member was promoted, but this master cannot show that it has caught up, so the member stays an observer.',
    remedy: 'The message says why.',
  },
  'relay-stuck': {
    ...stuck('this node has no session with a relay, so no link can use that relay'),
    fix: ['fix-network', 'fix-setting'],
    setting: 'links.relays',
    meaning:
      'The node has no session with one of its [relays](network/firewalls.md). Links that need a relay depend on the others.',
    remedy: 'The message says why. Start the relay, or check the firewall and the proxy.',
  },
  'direct-link-stuck': {
    ...stuck('the direct way to these nodes is cut, and their links depend on a relay'),
    fix: ['fix-network'],
    meaning: 'The direct way to the named nodes is cut, and their links go through a relay.',
    remedy: 'Check the firewalls and the lines between them. The links return by themselves.',
  },
  'webhook-stuck': {
    ...stuck('alerts do not reach the webhook'),
    fix: ['fix-network', 'fix-setting'],
    setting: '[alerts]',
    meaning: 'The [webhook](#webhook) does not accept alerts.',
    remedy: 'Check the receiver, its address and the proxy.',
  },

  // The host, and what the members have agreed on.
  'disk-stopped': {
    ...FAULT,
    traits: ['of-disk'],
    fix: ['free-space'],
    meaning: 'The disk is full. The node neither votes nor stores blocks, and only answers reads.',
    remedy: '[Make room](storage/disk.md#make-room). The node then goes on by itself.',
  },
  'disk-full': {
    ...URGENT,
    traits: ['holds-up'],
    fix: ['free-space'],
    explains: ['disk-fills', 'snapshot-stuck', 'catch-up-stuck', 'upkeep-stuck', 'history-stuck'],
    meaning: 'The disk is nearly full. The node votes, but refuses new transactions with `STORAGE_FULL`.',
    remedy: '[Make room](storage/disk.md#make-room).',
  },
  'disk-fills': {
    ...URGENT,
    fix: ['free-space'],
    meaning:
      'The disk [will be full](storage/disk.md#the-forecast) within seven days, or a tenth of it is left, or 16 GB of a large one.',
    remedy: '[Make room](storage/disk.md#make-room).',
  },
  'crash-loop': {
    ...URGENT,
    traits: ['starts-at-zero'],
    fix: ['fix-host'],
    meaning: 'The process of the node has crashed or was killed four times within ten minutes.',
    remedy: 'Read [its log](operate/host.md#logs) and that of the kernel. The usual cause is a limit on memory.',
  },
  'memory-short': {
    ...WARNING,
    traits: ['starts-at-zero'],
    fix: ['fix-host'],
    meaning:
      'The process has nearly all of its [budget of memory](reference/memory.md). In a container, the system kills it at the limit.',
    remedy: 'Give it more memory. If it has an application of your own, check what that keeps.',
  },
  'clock-off': {
    ...URGENT,
    fix: ['fix-host'],
    meaning:
      "The host's clock differs from the control plane's by more than a minute. From five minutes on, the node's certificate is not renewed.",
    remedy: 'Set the clock, and let a time service keep it right.',
  },
  'date-wrong': {
    ...URGENT,
    blocksHome: false,
    traits: ['of-ledger'],
    fix: ['decide'],
    meaning:
      "The date of the chain is more than an hour ahead of the host's clock. Quotas do not begin anew, and changes of the members expire at once.",
    remedy:
      'If the clock is right, see [a chain with a wrong date](upgrade/ledger-rules.md#a-chain-with-a-wrong-date).',
  },
  'slow-node': {
    ...WARNING,
    traits: ['starts-at-zero'],
    fix: ['fix-host'],
    meaning:
      'A node is [clearly slower](operate/moves.md#slow-nodes) than another node of its cluster. The message has the figures. The node and its master raise it. Or a fault that is too short for an alert has come five times in ten minutes.',
    remedy:
      'Check the disk, the load or the line of that host. Until then, faster nodes are master and standby, if there are enough.',
  },
  'timing-tight': {
    ...WARNING,
    waitsMinutes: 5,
    traits: ['starts-at-zero'],
    fix: ['decide'],
    meaning:
      'For 15 s, a round trip has been [too long for the timings](reference/configuration.md#timing-presets). The message names the preset that fits.',
    remedy:
      'Check whether the line or a host is overloaded. Otherwise [change the policy](network/policies.md#change-the-policy-of-your-cluster) to that preset: `baton policy change --preset NAME`.',
  },
  'program-old': {
    ...URGENT,
    traits: ['holds-up'],
    fix: ['upgrade'],
    meaning:
      "The members have agreed on a new version of the ledger rules, which the node's program does not know. The node stops before the first height of that version.",
    remedy: 'Install the newest Baton on this host before that height: [upgrades](upgrade/upgrades.md).',
  },
  'application-missing': {
    ...URGENT,
    traits: ['holds-up'],
    fix: ['decide'],
    meaning:
      'The members have agreed on a module of the application that the node does not have. The node is not elected, and stops before the first height of that module.',
    remedy:
      '[Install the module](ledger/applications.md#change-the-module): `baton application install FILE --config baton.toml`.',
  },
  'owner-key-claimed': {
    ...URGENT,
    blocksHome: false,
    traits: ['of-safety'],
    fix: ['decide'],
    meaning:
      "The other members have agreed that this member's owner key is lost. After a waiting time, another key can take over.",
    remedy: 'If the key is not lost, the owner [objects](network/members.md#object) at once.',
  },

  'owner-key-half-replaced': {
    ...URGENT,
    blocksHome: false,
    traits: ['starts-at-zero', 'of-ledger'],
    fix: ['decide'],
    meaning: 'The owner has replaced its key, but on the ledger the old key still acts for the member.',
    remedy:
      'Repeat `baton owner rotate-key` or `baton node send`: [replace an owner key](network/keys.md#replace-an-owners-key).',
  },

  // Raised at once, by an event.
  'recovery-stuck': {
    ...FAULT,
    fix: ['decide'],
    meaning: 'The recovery cannot end, and the chain has stalled.',
    remedy: '[Master and standby are both lost](operate/recovery.md#master-and-standby).',
  },
  'recovery-fallback': {
    ...URGENT,
    traits: ['starts-at-zero', 'of-ledger'],
    fix: [],
    meaning:
      'A master went on without some logs, or a node has found [later blocks](storage/copies.md) than any database has. With a stale disk, the member may contradict a vote.',
    remedy: '[Check the disks](operate/recovery.md#a-fallback).',
  },
  'differs-from-network': {
    ...FAULT,
    fix: ['rebuild', 'decide'],
    meaning:
      'The node computed another result than the network, or has blocks that the network has [rolled back](operate/recovery.md#roll-back-blocks).',
    remedy:
      'Correct its program if that is the cause, then [rebuild it](network/nodes.md#rebuild-a-node), unless it is repairing itself. A cluster of two nodes with `durability = "required"` does not vote meanwhile.',
  },
  'state-damaged': {
    ...FAULT,
    fix: ['rebuild', 'decide'],
    meaning:
      'An entry of the stored state contradicts its hash. The node does not serve it, and [repairs itself](network/nodes.md#damaged-state) once another node is master.',
    remedy: 'Check the disk. If the node does not repair itself, [rebuild it](network/nodes.md#rebuild-a-node).',
  },
  'module-ended-node': {
    ...WARNING,
    traits: ['starts-at-zero'],
    fix: [],
    meaning:
      'A call into the module has [ended the node](ledger/module-limits.md#a-call-that-ends-the-node), which now refuses its sender or its action.',
    remedy: 'Correct the module. The refusal ends after an hour.',
  },
  'state-repaired': {
    ...WARNING,
    traits: ['starts-at-zero'],
    fix: [],
    meaning:
      'The node had a wrong result or a damaged state, and has [repaired itself](../shared/RULES.md#gu8-a-node-repairs-one-wrong-result). Its old database is kept as evidence.',
    remedy:
      'Check the disk, the memory and the program of that host. The message says whether the folder may be deleted, or may have [a last copy](storage/copies.md).',
  },
  'differs-from-master': {
    ...FAULT,
    fix: ['wait', 'decide'],
    meaning: 'The node and its master have different results.',
    remedy: 'Compare their programs. If the other members agree with this node, it [takes over](operate/moves.md).',
  },
  'log-damaged': {
    ...FAULT,
    fix: ['wait', 'fix-host'],
    meaning: 'The log on disk is damaged.',
    remedy: 'The node copies the log again. Check the disk.',
  },
  'old-disk': {
    ...FAULT,
    fix: ['wait', 'decide'],
    meaning: 'The disk of the node, or of its master, is an old copy.',
    remedy: 'If the message names the master, run `baton failover c1`. Otherwise the node gets its log back by itself.',
  },
  'identity-in-use': {
    ...FAULT,
    traits: ['of-safety', 'starts-at-zero'],
    fix: ['decide'],
    meaning: 'Two processes run with the key of one node. The later process is refused.',
    remedy:
      'Stop the copy; the message says where it runs. If nobody made a copy, the key is stolen: [revoke it](network/keys.md#revoke). The alert ends ten minutes after the last attempt of the copy.',
  },
  'key-shares': {
    ...WARNING,
    traits: ['starts-at-zero'],
    fix: ['decide'],
    meaning:
      "A holder of a share of the validator's key is silent, lacks its share, or lies. Or this node cannot use a share, or cannot hide its share or PIN from the chain's daemon.",
    remedy:
      'Start the holder that is down, or add its share. If it lies, replace its host and [renew the shares](validator/shares.md#renew-the-shares).',
  },
  'signed-twice': {
    ...URGENT,
    traits: ['of-safety'],
    fix: ['decide'],
    meaning: 'A block of the CometBFT chain proves that this validator has signed twice.',
    remedy: "Find and stop the other signer that has the validator's key.",
  },

  // Only the control plane raises these.
  'no-failover': {
    health: null,
    notify: 'page',
    blocksHome: false,
    rule: 'BatonCannotFailOver',
    fix: ['decide'],
    meaning: 'If the master died now, no node would take over.',
    remedy: '`baton explain` says what is missing.',
  },
  'switch-ordered': {
    ...EVENT,
    fix: ['decide'],
    meaning: 'The master was ordered away, by an operator or because of its errors.',
    remedy: '`baton events` says why. Check that node.',
  },
  'switchover-dropped': {
    ...EVENT,
    fix: ['decide'],
    meaning: 'A planned switchover was not possible.',
    remedy: '`baton explain`, then request it again.',
  },
  'side-chosen': {
    ...EVENT,
    fix: ['fix-network'],
    meaning: 'The network is split, and the master moves to the side where the chain continues.',
    remedy: '[Fix the connection](operate/splits.md).',
  },
  'data-loss-allowed': {
    ...EVENT,
    fix: [],
    meaning: 'An operator has allowed a node to take over without the lost log entries.',
    remedy: 'Nothing, if this was intended.',
  },
  'too-many-suspects': {
    ...EVENT,
    fix: ['decide'],
    meaning: 'Masters of more than f clusters have errors, so no switch is ordered automatically.',
    remedy: 'Compare the programs and results of the members, then use `baton failover` where needed.',
  },
  'directory-stuck': {
    health: null,
    notify: 'warn',
    blocksHome: false,
    waitsMinutes: 1,
    fix: ['decide'],
    meaning:
      'The control plane cannot put the master of this cluster into the master table. Clients that read the table find the old master.',
    remedy: 'The log of the control plane has the reason.',
  },
} as const satisfies Record<string, AlertRow> & Record<AuthorityAlert, AlertRow>

export type AlertCode = keyof typeof TABLE
type CodeWith<Row> = { [Code in AlertCode]: (typeof TABLE)[Code] extends Row ? Code : never }[AlertCode]
export type NodeAlertCode = Exclude<AlertCode, CodeWith<{ health: null }>>
export type StuckCode = CodeWith<{ effect: string }>

export const ALERTS: Readonly<Record<AlertCode, AlertRow>> = TABLE
export const ALERT_CODES = Object.keys(TABLE) as readonly AlertCode[]

export function codesWith(trait: AlertTrait): readonly AlertCode[] {
  return ALERT_CODES.filter((code) => hasTrait(code, trait))
}

/** Undefined for a code that only a newer program knows. */
export function alertRow(code: string): AlertRow | undefined {
  return Object.hasOwn(ALERTS, code) ? ALERTS[code as AlertCode] : undefined
}

/** False for a code that only a newer program knows. */
export function hasTrait(code: string, trait: AlertTrait): boolean {
  return alertRow(code)?.traits?.includes(trait) === true
}
