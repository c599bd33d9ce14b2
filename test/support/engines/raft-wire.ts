/** A proxy between the members of the Raft sample. It judges their votes by their messages alone, and asks neither Baton nor the store. */
import { createServer, request } from 'node:http'
import { buffer } from 'node:stream/consumers'

/** From raft.proto. */
const FIELD = { type: 1, to: 2, from: 3, term: 4, reject: 10 }
const TYPE = { append: 3, appendAnswer: 4, vote: 5, voteAnswer: 6, heartbeat: 8, preVote: 17 }
const FORWARD_MS_MAX = 2_000

export class RaftWire {
  /** For each term and member, the candidate that the member voted for first. */
  readonly votes = new Map<string, number>()
  readonly doubleVotes = new Set<string>()
  leader = { member: 0, term: 0 }
  /** The last member that has granted a vote to another one. */
  voter: number | null = null
  /** Called when a member accepts entries of the leader. */
  onAccepted: (member: number) => void = () => undefined
  /** These members cannot begin an election, because their pre-votes are dropped. */
  barred: readonly number[] = []

  /** Passes `POST /PORT/raft` on to that port of the loopback interface. */
  readonly server = createServer(async (incoming, response) => {
    const body = await buffer(incoming).catch(() => null)
    if (body === null || !this.#passes(numbersIn(body))) return void response.end()
    const target = { host: '127.0.0.1', port: incoming.url!.split('/')[1], path: '/raft', method: 'POST' }
    request({ ...target, signal: AbortSignal.timeout(FORWARD_MS_MAX) }, (answer) => answer.resume())
      .on('error', () => undefined)
      .on('close', () => response.end())
      .end(body)
  })

  #passes(numbers: readonly number[]): boolean {
    const [type, to, from, term, reject] = Object.values(FIELD).map((field) => numbers[field] ?? 0) as [
      number,
      number,
      number,
      number,
      number,
    ]
    const leads = type === TYPE.append || type === TYPE.heartbeat
    if (leads && term >= this.leader.term) this.leader = { member: from, term }
    // A candidate and a leader have voted for themselves.
    if (leads || type === TYPE.vote) this.#vote(term, from, from)
    if (type === TYPE.voteAnswer && reject === 0) {
      this.#vote(term, from, to)
      this.voter = from
    }
    if (type === TYPE.appendAnswer && reject === 0) this.onAccepted(from)
    return type !== TYPE.preVote || !this.barred.includes(from)
  }

  #vote(term: number, member: number, candidate: number): void {
    const who = `in term ${term}, member ${member}`
    const first = this.votes.get(who) ?? candidate
    this.votes.set(who, first)
    if (first !== candidate) this.doubleVotes.add(`${who} voted for ${first} and for ${candidate}`)
  }
}

/** The integers of a protobuf message, by the numbers of their fields. Raft has no fields of fixed width. */
function numbersIn(message: Buffer): number[] {
  let at = 0
  function varint(): number {
    const byte = message[at++]!
    return byte < 128 ? byte : byte - 128 + 128 * varint()
  }
  const numbers: number[] = []
  while (at < message.length) {
    const [tag, value] = [varint(), varint()]
    if (tag % 8 === 0) numbers[tag >> 3] = value
    else at += value
  }
  return numbers
}
