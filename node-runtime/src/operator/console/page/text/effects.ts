/** What each operation does, in both languages. These texts come with the dialog. */
import { language } from './language.ts'

const en = {
  switchover: 'A standby takes over while the master runs. No request fails, and no node is quarantined.',
  'cancel-switchover': 'The planned switchover does not take place.',
  pause: 'No other node becomes master, not even if the master fails.',
  resume: 'A standby can take over again.',
  order:
    'The master is replaced as soon as another node can take over, and quarantined until it is verified or cleared.',
  evict: 'The node leaves the sync set and is quarantined until it is cleared. A master is replaced first.',
  clear: 'The node can be elected again, even if it has not verified its results.',
}

const zh: typeof en = {
  switchover: '备节点在主节点运行期间接管。请求不会失败，也不会禁选任何节点。',
  'cancel-switchover': '计划中的切换将不再执行。',
  pause: '其他节点都不会成为主节点，即使主节点发生故障。',
  resume: '备节点将重新可以接管。',
  order: '一旦有节点可以接管，主节点即被更换，并被禁止参选，直到通过验证或被解除。',
  evict: '该节点将退出同步集并被禁止参选，直到被解除。如果它是主节点，会先被更换。',
  clear: '该节点将可以再次当选，即使它尚未验证自己的结果。',
}

export function effectOf(operation: keyof typeof en): string {
  return (language.value === 'zh-Hans' ? zh : en)[operation]
}
