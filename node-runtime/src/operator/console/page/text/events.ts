/** The texts of this page in both languages. They come with the page. */
import { language } from './language.ts'

const en = {
  events: {
    log: 'Log',
    more: 'Older events are not shown.',
    network: 'Network',
    kind: 'Kind',
    since: 'From',
    until: 'To',
    print: 'Print',
    export: 'Export JSON',
    list: 'Newest first',
    chains: 'Hash chains',
    checked: (count: number) => `Checked in this browser: every hash fits. Events loaded: ${count}.`,
    broken: (log: string, seq: number) => `The hash chain of ${log} is broken at event ${seq}.`,
    whole: 'unbroken from the first event',
    part: 'unbroken in this range',
    single: 'each hash fits; the filter leaves gaps',
    newestHash: 'Newest hash',
    full: 'The page holds no more. Choose an earlier end of the time.',
  },
  kinds: {
    all: 'All',
    switches: 'Switches',
    acts: 'Operations and orders',
    refusals: 'Refusals',
  },
}

const zh: typeof en = {
  events: {
    log: '日志',
    more: '更早的事件未显示。',
    network: '网络',
    kind: '类型',
    since: '起始时间',
    until: '截止时间',
    print: '打印',
    export: '导出 JSON',
    list: '按时间倒序',
    chains: '哈希链',
    checked: (count) => `已在浏览器中验证：已加载的 ${count} 条事件的哈希全部吻合。`,
    broken: (log, seq) => `${log} 的哈希链在第 ${seq} 条事件处断裂。`,
    whole: '自第一条事件起完整',
    part: '在此范围内完整',
    single: '各哈希均吻合；筛选留下了间隔',
    newestHash: '最新哈希',
    full: '页面已达容量上限，请选择更早的截止时间。',
  },
  kinds: {
    all: '全部',
    switches: '切换',
    acts: '操作与指令',
    refusals: '被拒绝的请求',
  },
}

export function pageTexts(): typeof en {
  return language.value === 'zh-Hans' ? zh : en
}
