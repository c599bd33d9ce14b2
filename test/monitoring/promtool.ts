/**
 * Lets Prometheus itself judge what the package gives it: the alert rules, what they report in the scenes of `alerts.yml` and `scrapes.yml` and for
 * every code, the queries of the dashboard, and the configuration in docs/operate/monitoring.md.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { ALERTS } from '@baton/shared/insight/alerts'
import { blocksOf, page } from '../tidy/markdown.ts'
import { ROOT } from '../tidy/source-files.ts'
import { everyCodeScenes } from './every-code.ts'
import { RULES_FILE, withGeneralRules } from './general-rules.ts'
import { incidentScenes } from './incidents.ts'

const RULES = join(ROOT, RULES_FILE)

const folder = mkdtempSync(join(tmpdir(), 'baton-promtool-'))
try {
  const scenes = [
    ...['alerts.yml', 'scrapes.yml'].map((name) => join(import.meta.dirname, name)),
    written('every-code.yml', everyCodeScenes(RULES, ALERTS)),
    written('incidents.yml', incidentScenes(RULES)),
    withNewRows(),
  ]
  await promtool('check', 'rules', RULES, dashboardAsRules())
  await promtool('check', 'config', documentedConfig())
  await Promise.all(scenes.map((file) => promtool('test', 'rules', file)))
} finally {
  rmSync(folder, { recursive: true })
}

async function promtool(...command: string[]): Promise<void> {
  const [status] = await once(spawn('promtool', command, { stdio: 'inherit' }), 'exit').catch((cause: unknown) => {
    throw new Error('promtool does not start; `.ci/full manual` installs it', { cause })
  })
  if (status !== 0) process.exitCode = 1
}

/** JSON is YAML. */
function written(name: string, content: object): string {
  writeFileSync(join(folder, name), JSON.stringify(content))
  return join(folder, name)
}

/** A new row needs no rule of its own, and a code of a newer program pages. */
function withNewRows(): string {
  const row = { health: 'warning', blocksHome: false, fix: [], meaning: '', remedy: '' } as const
  const known = { 'new-page': { ...row, notify: 'page' }, 'new-warning': { ...row, notify: 'warn' } } as const
  const rules = join(folder, 'new-rules.yml')
  writeFileSync(rules, withGeneralRules(readFileSync(RULES, 'utf8'), { ...ALERTS, ...known }))
  return written('new-rows.yml', everyCodeScenes(rules, { ...known, unknown: known['new-page'] }))
}

/** promtool checks queries only in a file of rules. */
function dashboardAsRules(): string {
  const { panels } = JSON.parse(readFileSync(join(ROOT, 'node-runtime/monitoring/grafana.json'), 'utf8')) as {
    panels: { targets: { expr: string }[] }[]
  }
  const rules = panels.flatMap(({ targets }) => targets).map(({ expr }, index) => ({ record: `query${index}`, expr }))
  return written('dashboard.yml', { groups: [{ name: 'dashboard', rules }] })
}

/** Writes the documented configuration, with the files that it names. */
function documentedConfig(): string {
  const config = blocksOf(page('docs/operate/monitoring.md').text, 'yaml').find((block) =>
    block.includes('scrape_configs:'),
  )
  if (config === undefined) throw new Error('docs/operate/monitoring.md has no configuration for Prometheus')
  for (const [name] of config.matchAll(/\bbaton\/[\w.-]+/g)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), name.endsWith('.yml') ? readFileSync(RULES) : '')
  }
  const file = join(folder, 'prometheus.yml')
  writeFileSync(file, config)
  return file
}
