/** Gives a CometBFT 0.38 chain of four equal validators the proof that one of them has prevoted for two blocks. */
import { join } from 'node:path'
import {
  bytesField,
  delimited,
  Message,
  messageOf,
  varintField,
} from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'
import { readValidatorKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { KeyFile } from '../../../node-runtime/src/daemon/engines/cometbft/key-file.ts'
import { canonicalVote, VOTE } from '../../../node-runtime/src/daemon/engines/cometbft/sign-bytes.ts'
import type { ChainHome } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'

export async function proveDoubleVote({ folder }: ChainHome, rpc: string, height: number): Promise<void> {
  const call = async <Result>(method: string, params: object) => {
    const answer = await fetch(rpc, { method: 'POST', body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }) })
    const { result, error } = (await answer.json()) as { result: Result; error?: unknown }
    if (error !== undefined) throw new Error(JSON.stringify(error))
    return result
  }
  const keyFile = join(folder, 'config/priv_validator_key.json')
  const key = readValidatorKey(new KeyFile({ keyFile, passphraseFile: null }))
  const at = { height: String(height) }
  const { header } = await call<{ header: { chain_id: string; time: string } }>('header', at)
  const { validators } = await call<{ validators: { address: string }[] }>('validators', at)
  const [vote_a, vote_b] = [1, 2].map((byte) => {
    const hash = Buffer.alloc(32, byte)
    const block = messageOf([bytesField(1, hash), bytesField(2, messageOf([varintField(1, 1), bytesField(2, hash)]))])
    const vote = messageOf([varintField(VOTE.type, 1), varintField(VOTE.height, height), bytesField(VOTE.block, block)])
    const signed = canonicalVote(new Message(vote), header.chain_id, messageOf([varintField(1, 1)]))
    return {
      ...at,
      type: 1,
      round: 0,
      block_id: { hash: hash.toString('hex'), parts: { total: 1, hash: hash.toString('hex') } },
      timestamp: '1970-01-01T00:00:01Z',
      validator_address: key.address,
      validator_index: validators.findIndex(({ address }) => address === key.address),
      signature: Buffer.from(key.sign(delimited(signed))).toString('base64'),
    }
  })
  const value = { vote_a, vote_b, TotalVotingPower: '4', ValidatorPower: '1', Timestamp: header.time }
  await call('broadcast_evidence', { evidence: { type: 'tendermint/DuplicateVoteEvidence', value } })
}
