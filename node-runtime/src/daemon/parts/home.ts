/** Brings the mastership of this cluster back to its home site. */
import { GoingHome, type GoingHomePorts } from '../mastership/home/going-home.ts'
import type { Base } from './base.ts'

export type HomeNeeds = Pick<GoingHomePorts, 'state' | 'links' | 'alerts' | 'arbiter'>

export function homePart({ config, clock, log }: Base, needs: HomeNeeds): GoingHome {
  return new GoingHome({ config, clock, log, ...needs })
}
