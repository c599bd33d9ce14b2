/** The English sentences of a diagnosis. The console has them in other languages too. */
import type { Act } from '../formats/remedy.ts'
import { type NotedCode, PROBLEM_CODES, PROBLEMS, type ProblemCode } from './problems.ts'

function column(name: 'sentence' | 'note') {
  return Object.fromEntries(
    PROBLEM_CODES.flatMap((code) => (PROBLEMS[code][name] ? [[code, PROBLEMS[code][name]]] : [])),
  )
}

/** `on` is a list of nodes. It and `what` can be empty. */
const acts: Record<Act, (on: string, what: string) => string> = {
  start: (on) => `Start ${on || 'all its nodes. A new cluster has no master until its founder runs'}.`,
  stop: (on) => `Stop ${on}.`,
  restart: (on) => `Restart ${on}${on.includes(', ') ? ', one at a time' : ''}; kill the process if it does not stop.`,
  'fix-network': (on) =>
    `Fix the network ${on === '' ? 'between the sites' : `of ${on}`}: links, firewalls and proxies.`,
  'start-control-plane': () => 'Bring the control plane back.',
  'free-space': (on, what) => `Free space on ${on}${what && `, on the disk of ${what}`}.`,
  'fix-setting': (on, what) => `Correct ${what && `${what} in `}the baton.toml of ${on}.`,
  'fix-files': (on, what) =>
    `On ${on}, fix the mount, owner or permissions of ${what || 'the path that is named above'}.`,
  'fix-host': (on) => `Check the host of ${on}: load, memory, disk, network and clock.`,
  'fix-engine': (on, what) =>
    what
      ? `The engine of ${on} ends by itself: check ${what}.`
      : `Make sure that the engine of ${on} runs and has peers.`,
  'fix-hsm': (on) => `Check the HSM of ${on}: its connection, its PIN and its key.`,
  'back-up': (on) => `Run the backup job of ${on} now. If it fails, its output says why.`,
  upgrade: (on) => `Install the newest Baton on ${on}.`,
  fence: (on) =>
    on === ''
      ? 'Make sure that no earlier host or copy of these nodes still runs.'
      : `Go on only if these nodes are lost for good, and their hosts are switched off: ${on}.`,
  decide: (_, what) => `See ${what}.`,
}

export type DiagnosisTexts = typeof DIAGNOSIS_TEXTS

export const DIAGNOSIS_TEXTS = {
  problems: column('sentence') as Record<ProblemCode, (subject: string, isDown: boolean) => string>,
  acts,
  wait: (seconds: number) => `Wait: Baton repairs this by itself within ${seconds} s, or tells you what to do.`,
  runOn: (nodes: string) => `On ${nodes}, run:`,
  operate: (cluster: string) => `With a token of ${cluster}, run:`,
  undoes: {
    pause: 'An operator has paused switches, so no standby takes over. First ask whether that work is done.',
    eviction: 'An operator has evicted a node, and it stays out until it is cleared. First ask why.',
  },
  nothing: 'Nothing now: this reports a past event.',
  otherwise: 'If that does not help:',
  otherwiseForFirst: 'If the first problem remains:',
  notes: column('note') as Record<NotedCode, string>,
  /** Before a further root cause, and in place of its steps if these must wait. */
  also: 'Also:',
  later: 'Ask again when the steps above are done.',
  /** `within` can be empty. One of `causes` ends the sentence. */
  takeover: (to: string, from: string, ago: string, within: string) =>
    `${to} took over from ${from} ${ago} ago${within && `, within ${within}`}`,
  causes: {
    refused: ': its process had ended.',
    silence: ': it had fallen silent.',
    unfit: ': it could not do its work.',
    resigned: ': it had handed over.',
    ordered: ': its replacement was ordered.',
    planned: ', by a switchover or a failback.',
    lost: ': it was lost with its standbys.',
  },
  /** `own`: beside the chain of an engine. */
  chain: {
    moves: (own: boolean) => `${own ? 'Baton’s own' : 'The'} chain moves.`,
    stands: (own: boolean) => `${own ? 'Baton’s own' : 'The'} chain has stalled.`,
    unknown: (own: boolean) => `It is unknown whether ${own ? 'Baton’s own' : 'the'} chain moves.`,
  },
  /** Takes the place of `chain` (SG10). */
  validator: {
    votes: 'The validator votes.',
    absent: 'The validator does not vote.',
    unknown: 'It is unknown whether the validator votes.',
  },
  side: (sites: string) => `The chain continues at ${sites}.`,
  mayMoveElsewhere:
    'Perhaps only the nodes that answer are cut off, and the chain moves without them: check from another site too.',
}
