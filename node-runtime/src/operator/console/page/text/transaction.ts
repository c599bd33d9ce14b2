/** The texts on transactions and proofs in both languages. They come with their pages. */
import { language } from './language.ts'

const en = {
  id: 'Transaction id',
  malformed: 'A transaction id has 64 hex digits.',
  in: (height: string) => `The transaction is in block ${height}.`,
  refused: (height: string) => `The transaction is in block ${height}, but the application has refused it.`,
  waiting: 'The transaction waits for a block.',
  unknown: 'The transaction is in no block.',
  again: 'If you have submitted it, submit the same bytes again: it executes once.',
  details: 'Details',
  position: 'Position in the block',
  sender: 'Signed by',
  proof: 'Proof',
  check: 'Check the proof',
  how: 'This browser verifies the keys of the masters from genesis, their signatures of the block, and the path to that block. Until then, this page shows what a node says.',
  ownGenesis: 'Your own genesis.json (optional)',
  tooLarge: 'This file is too large to be a genesis document.',
  proven: (signed: number, all: number) =>
    `Proven: ${signed} of ${all} clusters have signed the block with this transaction.`,
  resultProven: 'The next block proves its result. The details shown are the proven ones.',
  provenAt: (height: string, time: string) => `Proven: this is the state at block ${height}, ${time}.`,
  effects: 'Proven effects',
  fromOwn: 'Hash of your genesis:',
  fromServer: 'Genesis came from the server. Compare its hash with yours:',
  notProven: 'Not proven.',
  save: 'Save the proof',
}

const zh: typeof en = {
  id: '交易 ID',
  malformed: '交易 ID 由 64 位十六进制数字组成。',
  in: (height) => `该交易已写入区块 ${height}。`,
  refused: (height) => `该交易已写入区块 ${height}，但被应用拒绝。`,
  waiting: '该交易正在等待打包。',
  unknown: '该交易不在任何区块中。',
  again: '如果已经提交过，请再次提交相同的字节：它只会执行一次。',
  details: '详情',
  position: '区块内序号',
  sender: '签名者',
  proof: '证明',
  check: '验证证明',
  how: '本浏览器根据创世文件验证各主节点的密钥、它们对区块的签名，以及通往该区块的路径。验证之前，本页显示的只是节点的说法。',
  ownGenesis: '您自己的 genesis.json（可选）',
  tooLarge: '文件过大，不可能是创世文件。',
  proven: (signed, all) => `验证通过：${all} 个集群中有 ${signed} 个签署了包含该交易的区块。`,
  resultProven: '下一个区块证明了其执行结果。所示详情均已验证。',
  provenAt: (height: string, time: string) => `验证通过：这是区块 ${height}（${time}）时的状态。`,
  effects: '已验证的执行效果',
  fromOwn: '您的创世文件的哈希：',
  fromServer: '创世文件来自服务器，请与您的哈希核对：',
  notProven: '验证未通过。',
  save: '保存证明',
}

export function transactionTexts(): typeof en {
  return language.value === 'zh-Hans' ? zh : en
}
