/** What a command says about an error. */
import { BatonError, ERROR_CODES, type ErrorCode, messageOf } from '@baton/shared/base/errors'
import { lacksSpace } from '../files/storage-error.ts'
import { EXIT_STATUS } from './exit-status.ts'
import { type Explanation, systemCause } from './system-cause.ts'

/**
 * What is said when nothing more is known about an occurrence, so it must be true of every occurrence of its code. The compiler checks
 * that each code has an entry.
 */
export const EXPLANATIONS: Readonly<Record<ErrorCode, Explanation>> = {
  CONFIG_INVALID: {
    why: 'the command cannot work with these settings and files',
    remedy: 'correct what the message names; `baton config check FILE` checks the configuration of a node',
  },
  CONFIG_UNREADABLE: {
    why: 'the command cannot get what it needs from that file or folder',
    remedy: 'check the path and the content',
  },
  PORT_TAKEN: {
    why: 'another process listens on the port',
    remedy: 'find the process with `ss -ltnp` and stop it, or change the address under [listen]',
  },
  IDENTITY_INVALID: {
    why: 'the key or certificate cannot be used for this',
    remedy: 'name the right key or certificate; `baton key show FILE` shows the public key in a file',
  },
  GENESIS_INVALID: {
    why: 'the command needs the genesis that the members of this network have agreed on',
    remedy: 'use genesis.json of this network: all its nodes have the same file',
  },
  DATA_FOLDER_IN_USE: {
    why: 'another process uses the data folder, and this one needs the folder for itself',
    remedy: 'stop the other process',
  },
  RULES_UNKNOWN: {
    why: 'the members have agreed on new ledger rules, and this version of Baton does not know them',
    remedy: 'install the newest Baton on this host, then start the node again: it continues where it stopped',
  },
  DATA_FOLDER_FOREIGN: {
    why: 'the data folder belongs to another node or relay',
    remedy:
      'give the node its own data folder. If that is lost, use an empty one: the node fetches the chain from its peers',
  },
  APPLICATION_INVALID: {
    why: 'the application of this network cannot run with these modules',
    remedy:
      'correct the module or the setting, or install the agreed module; all nodes of a network run the same application',
  },
  PASSPHRASE_WRONG: {
    why: 'an encrypted key needs its passphrase',
    remedy: 'type the passphrase on a terminal, or store it in a file and set BATON_PASSPHRASE_FILE=FILE',
  },
  NOT_VOTING: {
    why: 'the cluster does not vote in the chain of its engine, or no node can tell that it does',
    remedy: 'the first line of `baton status` says why, and `baton explain CLUSTER` shows the engine of each node',
  },
  LAYOUT_FRAGILE: {
    why: 'the layout is not known to survive each loss that `baton network check` goes through',
    remedy: 'add members, nodes or sites, or move nodes; `baton network check` names each loss and its cause',
  },
  CANNOT_STOP: {
    why: 'it is not known that the cluster would go on voting without this node',
    remedy: 'leave the node running, fix what the message names, and ask again',
  },
  ROLL_STOPPED: {
    why: 'a rolling restart stops at the first trouble, and leaves the other nodes as they are',
    remedy: 'fix what the message names, and run the command again',
  },
  DRILL_REFUSED: {
    why: 'a condition of the drill is not met, so no master was moved',
    remedy: 'fix what the message names; `baton drill --dry-run` checks it again',
  },
  DRILL_FAILED: {
    why: 'the drill was interrupted, or has not met its objectives',
    remedy: 'the report lists the deviations, and says whether the network is whole again',
  },
  SIGNER_FAILED: {
    why: 'the command of --signer-command did not return a signature of its key',
    remedy:
      'run the command by hand: it must read the bytes to sign from standard input and print a 64-byte signature in base64',
  },
  BAD_REQUEST: {
    why: 'the command or request cannot be carried out as given',
    remedy: 'see `baton COMMAND --help`',
  },
  BODY_TOO_LARGE: {
    why: 'the transaction or batch exceeds the size limit of the network',
    remedy: 'send smaller batches; store large documents elsewhere and put only their hash on the chain',
  },
  NOT_FOUND: {
    why: 'what was asked for is not known where it was asked',
    remedy: 'check the name; a node that is still catching up may have it later: see `baton status`',
  },
  NOT_HERE: {
    why: 'the node lacks the earlier blocks or the index that the answer needs. What was asked for may well exist',
    remedy: 'ask a node that has all blocks: add its address to --url',
  },
  TRANSACTION_MALFORMED: {
    why: 'the bytes are not a signed transaction',
    remedy: 'create the transaction with `baton submit --key FILE` or with the client library',
  },
  TRANSACTION_SIGNATURE: {
    why: "the signature does not match the transaction and the sender's key",
    remedy: 'sign the transaction again with the private key of the sender that it names',
  },
  TRANSACTION_NETWORK: {
    why: 'the transaction was signed for another network',
    remedy: 'sign it for the network that `baton status --json` shows',
  },
  TRANSACTION_REJECTED: {
    why: 'the ledger does not allow this in its present state',
    remedy: 'read the current state with `baton query`, then send a new transaction',
  },
  CREDENTIAL_REFUSED: {
    why: 'the verifiable credential is not valid: it is changed, revoked or expired, or not of this issuer and its keys',
    remedy: 'do not rely on it; ask its issuer for a new one',
  },
  MEMPOOL_FULL: {
    why: 'too many transactions are waiting on this node',
    remedy: 'send the transaction again later; if this repeats, lower --concurrency',
  },
  BUSY: {
    why: 'the node cannot serve this request at the moment',
    remedy: 'retry in a second or ask another node; send bulk reads to a node that is not master',
  },
  UNAUTHENTICATED: {
    why: 'the request has no valid credential. Nodes and the control plane need a token that the owner of the cluster has signed',
    remedy: 'ask the owner for a context (`baton operator create`), and name its file in $BATON_CONTEXT',
  },
  FORBIDDEN: {
    why: 'the caller is not allowed to do this',
    remedy: 'ask the owner of the cluster for a token with a higher role: `baton operator create --role …`',
  },
  PEER_CERTIFICATE: {
    why: 'the other node has no valid certificate of this network',
    remedy: 'compare its genesis.json and node.certificate.jws with yours',
  },
  PEER_PROTOCOL: {
    why: 'the two nodes have no protocol version in common',
    remedy: 'upgrade the older node: `baton --version` shows the version',
  },
  PEER_SIGNATURE: {
    why: 'the message is not signed by the node that it names as its sender',
    remedy: 'find the real sender: the log names the link',
  },
  PEER_MALFORMED: {
    why: 'the message is malformed',
    remedy: 'compare the versions of both nodes: `baton --version`',
  },
  PEER_UNEXPECTED: {
    why: 'the other node sent a message that is not allowed at this point',
    remedy: 'nothing, unless it repeats; then compare the logs of both nodes',
  },
  PROOF_INVALID: {
    why: 'the answer or the file does not prove what it claims',
    remedy: 'ask another node; if no node can prove it, compare your genesis.json with theirs',
  },
  STORAGE_FULL: {
    why: 'the disk is full, or nearly so',
    remedy:
      'free space on the disk of the data folder, or let the node drop old blocks: it then goes on. Send a refused transaction again',
  },
  STORAGE_FAILED: {
    why: 'a file or folder cannot be used as needed',
    remedy: 'fix what the message names, then repeat the command',
  },
  STORAGE_DAMAGED: {
    why: 'the stored data is damaged, and cannot be relied on',
    remedy:
      'ask another node: a running node repairs its state and its blocks. If it has stopped, run `baton rebuild --config FILE`, and start it: it fetches everything from its peers',
  },
  NOT_MASTER: {
    why: 'this needs the master of a present member, and the node cannot reach one in its cluster',
    remedy: 'send the request to the node that the answer names, or retry in a second',
  },
  LOWER_TOKEN: {
    why: 'the cluster has a newer master',
    remedy: 'nothing: the node follows the new master automatically',
  },
  TOKEN_CONFLICT: {
    why: 'two grants contradict each other, which a correct arbiter never signs',
    remedy: 'stop the cluster and compare both grants; the authority key may be stolen',
  },
  STALE: {
    why: 'no node that was asked can know the present state of the chain',
    remedy:
      'ask another node, or look for the cause with `baton status`. A command that only reads gives the old answer with --allow-stale',
  },
  NOT_HELD: {
    why: 'the outcome is not confirmed yet, so it is unknown',
    remedy: 'send the same bytes again: a transaction executes only once',
  },
  IDENTITY_IN_USE: {
    why: 'another process runs with the key of this node. Two could sign conflicting votes, so only the earlier one may run',
    remedy:
      'stop the copy. To move a node, stop it first, then copy its data folder. A new node needs its own name and key: baton join',
  },
  STALE_VERSION: {
    why: 'something has changed since the request was prepared',
    remedy: 'look at the present state, then repeat the command; nodes do that by themselves',
  },
  MASTER_ALIVE: {
    why: 'the master is alive, so no other node may take over',
    remedy: 'to replace the master on purpose, run `baton switchover CLUSTER`, or stop the master with SIGTERM',
  },
  NOT_ELECTABLE: {
    why: 'a node becomes master only if the arbiter hears it, it is in the sync set and not quarantined, and its log is complete',
    remedy: '`baton explain CLUSTER` says what is missing',
  },
  PAUSED: {
    why: 'an operator has paused switches of this cluster',
    remedy: 'wait for the end of the pause, or end it with `baton resume CLUSTER`',
  },
  SETTLING: {
    why: 'the master is alive, and the cluster has switched a moment ago or too often in the last hour',
    remedy: 'the master continues; to switch, repeat the command later',
  },
  NOT_CURRENT_MASTER: {
    why: 'only the current master may change the sync set',
    remedy: 'nothing: the node follows the new master automatically',
  },
  STARTUP_GRACE: {
    why: 'the arbiter has just started: it grants nothing before the masters have had time to report',
    remedy: 'wait: nodes retry automatically',
  },
  UNKNOWN_CLUSTER: {
    why: 'the cluster is neither in genesis nor admitted by the members',
    remedy: 'check its name and genesis.json; a newcomer must wait until the chain has executed its admission',
  },
  UNKNOWN_NODE: {
    why: 'the node has never registered in the cluster',
    remedy: 'start the node with a certificate from the owner of the cluster: it then registers automatically',
  },
  STATEMENT_INVALID: {
    why: 'a signed statement counts only if it is well formed, for this network, and signed by a key that may sign it',
    remedy: 'use the statement as its signer wrote it, with genesis.json of its network',
  },
  CERTIFICATE_INVALID: {
    why: 'the certificate is not signed by the owner of the cluster, or is not for this node',
    remedy: 'ask the owner of the cluster for a new certificate: baton node certify',
  },
  CERTIFICATE_EXPIRED: {
    why: 'the certificate of the node has expired',
    remedy:
      'ask the owner for a new certificate (`baton node certify`), install it (`baton key install`), and restart the node',
  },
  CHALLENGE_INVALID: {
    why: 'the node answered the challenge incorrectly or too late',
    remedy: 'check the clock of the host, and that the key matches the certificate',
  },
  PROTOCOL_VERSION: {
    why: 'the versions of the two programs do not fit',
    remedy: 'upgrade the older of the two',
  },
  CLUSTER_FROZEN: {
    why: 'the registry of the cluster is frozen, because it may be an old copy: the master continues, but no other node can take over',
    remedy: 'run `baton explain CLUSTER`, which says how to continue; `baton events CLUSTER` shows the cause',
  },
  UNREACHABLE: {
    why: 'the answer that is needed could not be had',
    remedy: 'check that the process runs, that the address is right, and that no firewall blocks the connection',
  },
  TOKEN_INVALID: {
    why: 'the join token does not admit this node',
    remedy: 'copy the whole line again, or ask the owner for a new token: baton token create',
  },
  TOKEN_EXPIRED: {
    why: 'a join token is valid only for a short time',
    remedy: 'check the clock of this host, then ask the owner for a new token: baton token create',
  },
  TOKEN_USED_UP: {
    why: 'the join token has admitted as many nodes as its owner allowed',
    remedy: 'ask the owner for a new token: baton token create --uses COUNT',
  },
  NODE_EXISTS: {
    why: 'the cluster already has a node of this name, and this join token does not replace it',
    remedy: 'join under another name, or ask the owner to run baton node replace for that name',
  },
  CERTIFICATE_REVOKED: {
    why: 'the owner of the cluster has revoked the certificate of this node',
    remedy: 'ask the owner; to return, the node needs a new key and a new certificate',
  },
  FORMER_MEMBER: {
    why: 'the cluster has left the network, or was ejected',
    remedy: 'stop its nodes; to return, the company must be admitted again, under a new name and with new keys',
  },
  RENEWAL_REFUSED: {
    why: 'the certificate cannot be renewed without the owner of the cluster',
    remedy: 'ask the owner to certify the node again: baton node certify',
  },
  TOO_MANY_ATTEMPTS: {
    why: 'authentication from this address has failed too often',
    remedy: 'correct the cause of the earlier failures, then wait a few minutes',
  },
  INTERNAL: {
    why: 'a bug in Baton',
    remedy: 'report it with the log; transactions may be sent again: each executes only once',
  },
}

export interface ExplainedError {
  readonly code: ErrorCode
  /** What happened. */
  readonly what: string
  readonly why: string
  /** What to do. */
  readonly remedy: string
  readonly exitStatus: number
}

/** Every error that reaches a user goes through here. */
export function explainError(error: unknown): ExplainedError {
  const coded = toCoded(error)
  // CLI1: the error's own words come first, then what the system has reported, then what holds for the whole code.
  const { why, remedy } = (coded.code === 'INTERNAL' ? null : systemCause(coded)) ?? EXPLANATIONS[coded.code]
  return {
    code: coded.code,
    what: coded.message,
    why: coded.why ?? why,
    remedy: (coded.remedy ?? remedy).replace(/after `retryAfterMs`|later$/, whenOf(coded.details.retryAfterMs)),
    exitStatus: EXIT_STATUS[ERROR_CODES[coded.code].owner],
  }
}

/** The control plane words its remedy for programs, which read that field of its answer. */
function whenOf(ms: unknown): string {
  return typeof ms === 'number' ? `in ${Math.ceil(ms / 1_000)} s` : 'later'
}

/** For a terminal: what happened, why, and what to do. */
export function formatError({ code, what, why, remedy }: ExplainedError): string {
  return `error ${code}: ${what}\n  why: ${why}\n  do:  ${remedy}\n`
}

/** An error without a code is a failed call of the system, a missing package (CONFIG_INVALID), or a bug in Baton (INTERNAL). */
export function toCoded(error: unknown): BatonError {
  if (error instanceof BatonError) return error
  const message = messageOf(error)
  const failed = codeOfCall(error)
  if (failed !== null) return new BatonError(failed, message, { cause: error })
  const absent = /^Cannot find (?:package|module) '([^'./][^']*)'/.exec(message)?.[1]
  if (absent === undefined) return new BatonError('INTERNAL', message)
  return new BatonError('CONFIG_INVALID', `this command needs the package ${absent}, which is not installed`, {
    why: 'the installation lacks an optional package',
    remedy: `npm install -g ${absent}`,
    cause: error,
  })
}

/** None of these codes ends a service for good: the cause may be gone at its next start. */
function codeOfCall(error: unknown): ErrorCode | null {
  if (!(error instanceof Error) || !('syscall' in error)) return null
  const { code, syscall } = error as NodeJS.ErrnoException
  if (lacksSpace(error)) return 'STORAGE_FULL'
  if (syscall === 'connect' || syscall === 'getaddrinfo' || code === 'ECONNRESET') return 'UNREACHABLE'
  return 'path' in error || systemCause(error) !== null ? 'STORAGE_FAILED' : null
}
