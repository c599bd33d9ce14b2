/** What would the network do after a loss? The choice is in the address, so that it can be passed on. */

import { type ClusterOutcome, isLeft } from '@baton/shared/insight/cluster-outcome'
import { controlPlaneSiteOf } from '@baton/shared/insight/control-plane-site'
import { explainLoss } from '@baton/shared/insight/loss'
import { type Overview, sitesOf } from '@baton/shared/insight/overview'
import { validatorOf } from '@baton/shared/insight/voting'
import { ClusterLink, placeText, whyStops } from '../parts/cluster-parts.tsx'
import { Card, Mark, Table, type Tone, Verdict } from '../parts/elements.tsx'
import { route, setParameters } from '../state/route.ts'
import { span, t } from '../text/language.ts'
import { pageTexts } from '../text/what-if.ts'

const CHAIN_TONES = { continues: 'good', stalls: 'warn', stops: 'bad', unknown: 'plain' } as const
const TONES: Record<ClusterOutcome['outcome'], Tone> = {
  unaffected: 'good',
  'drops-standby': 'good',
  'fails-over': 'good',
  moves: 'warn',
  recovers: 'warn',
  'falls-back': 'warn',
  stops: 'bad',
  unknown: 'plain',
}

export function Page({ seen }: { seen: Overview }) {
  const [{ whatIf, outcomes }, { words, roles, pages }] = [pageTexts(), t()]
  const { parameters } = route.value
  const loss = {
    sites: parameters.getAll('site'),
    nodes: parameters.getAll('node'),
    cut: parameters.getAll('cut'),
    controlPlane: parameters.has('control-plane'),
  }
  const { clusters, votes, chain, stallMs, side, needsControlPlaneSite } = explainLoss(seen, loss)
  const nodes = seen.clusters.flatMap((facts) => facts.nodes)
  const sites = sitesOf(nodes)
  const place = controlPlaneSiteOf(seen)
  const hasCut = Boolean(seen.split) || sites.filter((site) => loss.cut.includes(site)).length > 1
  const isPicked =
    hasCut ||
    loss.controlPlane ||
    nodes.some(({ node, site }) => loss.nodes.includes(node) || loss.sites.includes(site ?? ''))
  const isValidator = validatorOf(seen) !== null
  const effects = isValidator ? whatIf.validator : whatIf
  const dependsOnSite = needsControlPlaneSite && !isValidator
  const alone = seen.clusters.filter(
    (facts, at) =>
      isPicked && clusters[at]!.master !== null && facts.nodes.filter((one) => isLeft(one, loss)).length === 1,
  )
  const says =
    chain === 'stalls' ? effects.stalls(span(stallMs!)) : dependsOnSite ? whatIf.dependsOnSite : effects[chain]
  return (
    <>
      <Verdict tone={isPicked ? CHAIN_TONES[chain] : 'plain'} says={isPicked ? says : whatIf.pick}>
        {chain === 'unknown'
          ? needsControlPlaneSite
            ? whatIf.saySite
            : t().cluster.askElsewhere
          : !isValidator && whatIf.votes(votes.atOnce, votes.after, votes.total, votes.needed)}{' '}
        {hasCut && side.length > 0 && whatIf.side(side.join(', '))}{' '}
        {alone.length > 0 && whatIf.alone(alone.map(({ cluster }) => cluster).join(', '))}
      </Verdict>
      <Card title={whatIf.lose}>
        <fieldset class="choices">
          <legend>{whatIf.sites}</legend>
          {sites.map((site) => (
            <Choice key={site} name="site" value={site} label={`${words.site} ${site}`} />
          ))}
          {!(isValidator && seen.noControlPlane) && (
            <Choice
              name="control-plane"
              value="lost"
              label={words.controlPlane}
              note={placeText(place)}
              implied={loss.sites.includes(place ?? '')}
            />
          )}
        </fieldset>
        {sites.length > 1 && (
          <fieldset class="choices">
            <legend>{whatIf.cut}</legend>
            {sites.map((site) => (
              <Choice key={site} name="cut" value={site} label={whatIf.linksOf(site)} />
            ))}
          </fieldset>
        )}
        <fieldset class="choices">
          <legend>{whatIf.hosts}</legend>
          {nodes.map(({ node, site, role }) => (
            <Choice
              key={node}
              name="node"
              value={node}
              label={node}
              note={`${roles[role]} · ${site ?? words.unknown}`}
              implied={loss.sites.includes(site ?? '')}
            />
          ))}
        </fieldset>
      </Card>
      <Card title={whatIf.each}>
        <Table
          heads={[pages.cluster, whatIf.outcome, whatIf.masterAfter, whatIf.silent]}
          rows={clusters.map(({ cluster, outcome, master, silentMs, reasons }) => [
            cluster,
            <ClusterLink key="name" name={cluster} />,
            <Mark key="outcome" tone={TONES[outcome]}>
              {outcomes[outcome]} <small>{whyStops(reasons)}</small>
            </Mark>,
            master ?? '–',
            silentMs ? whatIf[outcome === 'recovers' ? 'atLeast' : 'about'](span(silentMs)) : '–',
          ])}
        />
        <small>{whatIf.note}</small>
      </Card>
    </>
  )
}

function Choice({
  name,
  value,
  label,
  note,
  implied = false,
}: {
  name: string
  value: string
  label: string
  note?: string
  implied?: boolean
}) {
  const { parameters } = route.value
  const isChosen = parameters.getAll(name).includes(value)
  const others = [...parameters].filter((pair) => pair[0] !== name || pair[1] !== value)
  return (
    <label>
      <input
        type="checkbox"
        checked={isChosen || implied}
        disabled={implied}
        onChange={() => setParameters(isChosen ? others : [...others, [name, value]])}
      />
      <span>
        {label} {note && <small>{note}</small>}
      </span>
    </label>
  )
}
