import { ALERT_CODES, ALERTS } from '@baton/shared/insight/alerts'
import { withoutMaster } from '@baton/shared/insight/cluster-outcome'
import { diagnosisLines, summaryOf } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { takeoverTexts } from '@baton/shared/insight/diagnosis-sentences'
import { DIAGNOSIS_TEXTS } from '@baton/shared/insight/diagnosis-texts'
import { PROBLEM_CODES, PROBLEMS } from '@baton/shared/insight/problems'
import { votingOf } from '@baton/shared/insight/voting'
import { votingLine, withHeldBack } from '@baton/shared/insight/voting-lines'
import { expect, test } from 'vitest'
import { mergeOverviews } from '../../../node-runtime/src/operator/console/local/merge.ts'
import { problemLines } from '../../../node-runtime/src/operator/drill/redundancy.ts'
import { headLines } from '../../../node-runtime/src/operator/status/view.ts'
import { overviewOf, POLICY } from './overviews.ts'

const alerts = (...codes: string[]) => ({ health: codes.map((code) => ({ code, why: 'why' })) })
const stepsOf = (...changes: Parameters<typeof overviewOf>) =>
  summaryOf(diagnose(overviewOf(...changes))).toDo!.map((step) =>
    step.kind === 'act' ? [step.act, ...step.on].join(' ') : step.kind,
  )

test('[DG4] To do names a lost site, the control plane and a dead master elsewhere, each once', () => {
  const atX = ['c1-n1', 'c1-n3', 'c2-n1', 'c2-n3', 'c3-n2', 'c4-n2']
  const dead = Object.fromEntries([...atX, 'c4-n1'].map((node) => [node, { up: false }]))
  expect(stepsOf(dead, { controlPlaneUp: false })).toEqual([
    `start ${atX.join(' ')}`,
    'start-control-plane',
    'start c4-n1',
  ])
})

test('[DG4] a further root cause has no step that can lose data', () => {
  const changes = { 'c1-n3': { up: false }, 'c2-n2': alerts('differs-from-network') }
  expect(stepsOf(changes)).toEqual(['start c1-n3'])
  expect(diagnosisLines(diagnose(overviewOf(changes))).join()).toMatch(/Also: c2-n2 .*differs-from-network.* Ask again/)
})

test('[DG4] a stuck archive explains the full disk of its node, and of no other', () => {
  const steps = stepsOf({ 'c1-n2': alerts('disk-full', 'archive-stuck'), 'c2-n2': alerts('disk-full') })
  expect(steps).toEqual(['fix-files c1-n2', 'free-space c2-n2'])
})

test('[DG2] a row explains only codes that exist', () => {
  const named = [...Object.values(PROBLEMS), ...Object.values(ALERTS)].flatMap(({ explains = [] }) => explains)
  expect([...PROBLEM_CODES, ...ALERT_CODES]).toEqual(expect.arrayContaining(named))
})

test.each([
  [undefined, 'runs and has peers'],
  ['hsm', 'Check the HSM of c1-n2'],
  ['engine-ends', 'its database'],
  ['engine-stopped', 'baton cometbft start'],
])('[DG4] the remedy of an engine follows the cause %s', (cause, words) => {
  const overview = overviewOf({ 'c1-n2': { health: [{ code: 'engine-behind', why: 'why', cause }] } })
  expect(diagnosisLines(diagnose(overview)).join()).toContain(words)
})

test('[DG4] archive files that vanish are no fault of the mount', () => {
  const health = [{ code: 'archive-stuck', why: 'why', cause: 'files-vanish' }]
  const lines = diagnosisLines(diagnose(overviewOf({ 'c1-n2': { health } }))).join()
  expect(lines).toContain('archives.md#faults-of-an-archive')
  expect(lines).not.toContain('fix the mount')
})

test('[SG10] a cluster whose daemons catch up before the adoption is not called NOT VOTING', () => {
  const node = 'n1' as never
  const voting = votingOf([{ node, problem: 'it fetches blocks', cause: 'not-adopted', chain: null }], node)
  expect(votingLine('c1', voting)).toMatch(/^NOT ADOPTED: .* catching up/)
})

test.each([
  ['signed-twice', 1],
  ['disk-full', 1],
  ['memory-short', 0],
])('[DG5] a drill counts %s as %i problems', (code, count) => {
  expect(problemLines(overviewOf({ 'c1-n2': alerts(code) }))).toHaveLength(count)
})

test.each([
  [0, 'c1-n3'],
  [1, 'c1-n2'],
])('[EL4] a forecast goes by priority (%i), and then by the site of the master', (priority, heir) => {
  const overview = overviewOf({ 'c1-n2': { priority }, 'c1-n3': { role: 'standby' } })
  expect(withoutMaster(overview, overview.clusters[0]!).master).toBe(heir)
})

test('[DG2] after a takeover, status begins with what is wrong now, then names the protection that is missing, and the takeover last', () => {
  const takeover = { from: 'c1-n2', cause: 'refused', msAgo: 900, withinMs: 69 }
  const lost = { role: 'ordinary', up: false, silence: 'refused' }
  const overview = overviewOf({ 'c1-n1': { takeover }, 'c1-n2': lost })
  expect(headLines(diagnose(overview), [])).toEqual([
    'c1-n2 is down.',
    'The chain moves.',
    'To do: Start c1-n2.',
    '  If that does not help: On c1-n2, run:',
    '  baton status',
    'c1 cannot fail over now.',
    'c1-n1 took over from c1-n2 900 ms ago, within 69 ms: its process had ended.',
  ])
})

test.each<[string, Record<string, object>, boolean]>([
  ['are at one site', { 'c1-n2': { site: 'x' }, 'c1-n3': { site: 'y' } }, true],
  ['are at two sites', {}, false],
  ['have a second standby elsewhere', { 'c1-n3': { role: 'standby' } }, false],
  ['have no other site', { 'c1-n2': { site: 'x' } }, false],
  ['are at one site, as far as is known', { 'c1-n2': { site: null }, 'c1-n3': { site: 'y' } }, false],
])('[DG2] status warns of one site only if that is a choice: master and standby %s', (_, changes, warns) => {
  const said = headLines(diagnose(overviewOf(changes)), []).filter((line) => line.includes('both at site'))
  expect(said).toEqual(warns ? [expect.stringMatching(/^Master and standby of c1 are both at site x, /)] : [])
})

test('[DG2] a takeover is told for ten minutes', () => {
  const after = (msAgo: number) => ({ takeover: { from: 'c1-n2', cause: 'refused', msAgo, withinMs: 69 } })
  const overview = overviewOf({ 'c1-n1': after(900), 'c2-n1': after(600_000) })
  expect(takeoverTexts(overview, DIAGNOSIS_TEXTS, (ms) => `${ms} ms`)).toEqual([
    'c1-n1 took over from c1-n2 900 ms ago, within 69 ms: its process had ended.',
  ])
})

test.each([
  ['hosts', { up: false }, 'baton fence c1-n1 c1-n2'],
  ['logs', { obstacles: ['log-incomplete'] }, 'baton recovery continue c1'],
])(
  '[DG4, RG6] a sync set without its %s is not asked to confirm the fencing while a confirmation counts',
  (_, lost, command) => {
    const isAdvised = (isFenced: boolean) => {
      const c1 = { policy: { ...POLICY, recovery: 'operator' }, isFenced }
      const { problems } = summaryOf(diagnose(overviewOf({ c1, 'c1-n1': lost, 'c1-n2': lost })))
      return JSON.stringify(problems).includes(command)
    }
    expect([false, true].map(isAdvised)).toEqual([true, false])
  },
)

test('[DG4] a node whose process is starting is not called down, and nobody is told to start it', () => {
  const seen = (silence: string) => ({ 'c1-n3': { up: false, silence, blockers: [] } })
  const said = (silence: string) => [diagnosisLines(diagnose(overviewOf(seen(silence))))[0], ...stepsOf(seen(silence))]
  expect(said('starts')).toEqual(['c1-n3 is unreachable. (its process is starting)', 'decide c1-n3'])
  expect(said('refused')).toEqual(['c1-n3 is down.', 'start c1-n3'])
})

test('[DG4] a state that cannot be copied is not blamed on the network first', () => {
  expect(stepsOf({ 'c1-n3': alerts('snapshot-stuck') })).toEqual(['decide c1-n3'])
})

test('[DG2, RG13] an empty registry does not hide what the nodes of its cluster know', () => {
  const frozen = 'restore in progress'
  const empty = overviewOf({ c1: { frozen, master: null, version: null, nodes: [] } })
  const member = overviewOf({ c1: { frozen, source: 'member' }, 'c1-n3': { up: false } }, { node: 'c1-n1' })
  const outside = overviewOf({ c1: { source: 'outside' } }, { node: 'c2-n1' })
  expect(summaryOf(diagnose(mergeOverviews([empty, outside, member])))).toMatchObject({
    chain: 'moves',
    cause: 'frozen',
    toDo: [{ act: 'start', on: ['c1-n3'] }],
  })
  expect(mergeOverviews([empty, outside]).clusters[0]).toMatchObject({ frozen })
})

test('[DG2, RG8] an old copy of the registry gives its version and its freeze, and the nodes say who leads', () => {
  const master = { node: 'c1-n2', epoch: 2, since: null }
  const member = overviewOf({ c1: { source: 'member', master, version: 1 } }, { node: 'c1-n2' })
  const mergedWith = (frozen: string | null) =>
    mergeOverviews([overviewOf({ c1: { frozen, version: 1 } }), member]).clusters[0]
  expect(mergedWith('restored')).toMatchObject({ version: 1, frozen: 'restored', master })
  expect(mergedWith(null)).toMatchObject({ version: 1, master: { node: 'c1-n1' } })
})

test('[DG4, RG6] a confirmed fencing promises no repair while the chain needs the lost sync set', () => {
  const c1 = { policy: { ...POLICY, recovery: 'operator' }, isFenced: true }
  const lost = overviewOf({ c1, 'c1-n1': { up: false }, 'c1-n2': { up: false } })
  const alone = { ...lost, clusters: lost.clusters.slice(0, 1), chain: { ...lost.chain!, stands: true } }
  expect(summaryOf(diagnose(alone)).toDo).toEqual([{ kind: 'act', act: 'start', on: ['c1-n1', 'c1-n2'] }])
})

test.each([
  ['the control plane', { master: null, version: null, nodes: [] }, null],
  ['another node', { source: 'member', version: 4 }, 'c1-n2'],
])('[DG2, RG13] a node that has not heard of a freeze does not hide that %s reports it', (_, facts, node) => {
  const telling = overviewOf({ c1: { ...facts, frozen: 'restore in progress' } }, { node })
  const unaware = overviewOf({ c1: { source: 'member', version: 4 } }, { node: 'c1-n1' })
  const merged = mergeOverviews(node === null ? [telling, unaware] : [unaware, telling])
  expect(summaryOf(diagnose(merged))).toMatchObject({ well: false, cause: 'frozen' })
})

test('[DG4, RG13] the advice for a frozen registry is to start the node that it waits for', () => {
  expect(stepsOf({ c1: { source: 'member', frozen: 'ann: work' }, 'c1-n3': { up: false } })).toEqual(['start c1-n3'])
})

test('[DG4] the advice of an alert stands with its own cause, before the page that has it', () => {
  const linesOf = (other: object) =>
    diagnosisLines(diagnose(overviewOf({ 'c1-n3': alerts('last-copy'), 'c2-n3': other })))
  expect(linesOf(alerts('memory-short')).slice(2)).toEqual([
    expect.stringMatching(/^To do: Let one node of the cluster archive/),
    expect.stringMatching(/^ {2}Also: c2-n3/),
  ])
  expect(linesOf({ up: false }).join('\n')).toMatch(/Also: c1-n3 .*last-copy. Let one node/)
})

test('[SG8] explain says that a stalled master does not vote, before the blocks show it', () => {
  const standing = { id: 'hub', height: 9, lastBlockMsAgo: 1, membership: 'in', missedInRow: 0 }
  const engine = { kind: 'cometbft', problem: null, chain: { standing, blocks: 9, missed: 0 } }
  const told = { voting: { state: 'votes' }, lines: ['c1 votes', 'more'] }
  const seen = (...codes: string[]) =>
    withHeldBack(told, overviewOf({ 'c1-n1': { engine, ...alerts(...codes) } }).clusters[0])
  expect(seen()).toBe(told)
  expect(seen('stalled')).toMatchObject({
    voting: { state: 'held-back' },
    lines: [expect.stringMatching(/^NOT VOTING/), 'more'],
  })
})
