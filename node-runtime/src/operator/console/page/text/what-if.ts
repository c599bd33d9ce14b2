/** The texts of this page in both languages. They come with the page. */
import { language } from './language.ts'

const en = {
  whatIf: {
    lose: 'What is lost',
    sites: 'Sites and control plane',
    cut: 'Only the links between sites (pick at least two)',
    linksOf: (site: string) => `Links of ${site}`,
    side: (sites: string) => `The masters then vote at ${sites}.`,
    alone: (clusters: string) => `Without a standby afterwards: ${clusters}.`,
    hosts: 'Single hosts',
    pick: 'Pick a site or hosts to lose.',
    continues: 'The chain continues without a stall.',
    stalls: (length: string) => `The chain stalls for about ${length}, then continues.`,
    stops: 'The chain stops until something is repaired.',
    dependsOnSite: 'What the chain does is unknown: it depends on where the control plane runs.',
    saySite:
      'Its operator says where with baton control-plane write FOLDER --site SITE, and starts or deploys it again.',
    unknown: 'What the chain does cannot be seen from here.',
    validator: {
      continues: 'The validator keeps voting.',
      stalls: (length: string) => `The validator votes again after about ${length}.`,
      stops: 'The validator does not vote until something is repaired.',
      unknown: 'What the validator does is unknown.',
    },
    votes: (atOnce: number, after: number, total: number, needed: number) =>
      `Votes left: ${atOnce} of ${total} at once, ${after} in the end; ${needed} are needed.`,
    each: 'What each cluster does',
    outcome: 'Outcome',
    masterAfter: 'Master afterwards',
    silent: 'Without a vote for',
    about: (length: string) => `about ${length}`,
    atLeast: (length: string) => `at least ${length}`,
    note: 'Calculated from the present state and each cluster’s policy, for hosts that fall silent. Consensus may need another round. Nothing is changed.',
  },
  outcomes: {
    unaffected: 'keeps voting',
    'drops-standby': 'goes on without its standby',
    'fails-over': 'fails over',
    moves: 'moves to the chosen side',
    recovers: 'recovers',
    'falls-back': 'recovers by a fallback, with an alert',
    stops: 'stops voting',
    unknown: 'cannot be seen from here',
  },
}

const zh: typeof en = {
  whatIf: {
    lose: '假设失去',
    alone: (clusters) => `之后没有备节点的集群：${clusters}。`,
    dependsOnSite: '链的状况未知：这取决于控制平面在哪里运行。',
    saySite: '请其运维方运行 baton control-plane write FOLDER --site SITE 说明位置，然后重新启动或部署。',
    sites: '站点与控制平面',
    cut: '仅站点之间的连接（至少选择两个）',
    linksOf: (site) => `${site} 的连接`,
    side: (sites) => `之后主节点在站点 ${sites} 投票。`,
    hosts: '单个主机',
    pick: '请选择假设失去的站点或主机。',
    continues: '链继续出块，不会停顿。',
    stalls: (length) => `链停顿约 ${length}，随后继续。`,
    stops: '链将停止，直到故障被修复。',
    unknown: '从这里无法判断链会怎样。',
    validator: {
      continues: '验证者继续投票。',
      stalls: (length) => `验证者约 ${length} 不投票，随后继续。`,
      stops: '验证者将停止投票，直到故障被修复。',
      unknown: '无法判断验证者会怎样。',
    },
    votes: (atOnce, after, total, needed) =>
      `剩余票数：共 ${total} 票，当即剩 ${atOnce} 票，最终为 ${after} 票；需要 ${needed} 票。`,
    each: '各集群的反应',
    outcome: '结果',
    masterAfter: '之后的主节点',
    silent: '无法投票的时长',
    about: (length) => `约 ${length}`,
    atLeast: (length) => `至少 ${length}`,
    note: '根据当前状态和各集群的策略计算，假设主机失去响应。共识可能还需要一轮。不会做任何更改。',
  },
  outcomes: {
    unaffected: '继续投票',
    'drops-standby': '移除备节点后继续',
    'fails-over': '故障切换',
    moves: '迁往选定的一侧',
    recovers: '进入恢复',
    'falls-back': '以兜底方式恢复，并发出告警',
    stops: '停止投票',
    unknown: '从这里无法判断',
  },
}

export function pageTexts(): typeof en {
  return language.value === 'zh-Hans' ? zh : en
}
