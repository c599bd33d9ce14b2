/** The record of votes, outages and latency of the last day. */
import { AvailabilityRecorder, type RecorderPorts } from '../status/availability/recorder.ts'
import type { Base } from './base.ts'

export function availabilityPart(base: Base, needs: Pick<RecorderPorts, 'state' | 'chain' | 'send'>) {
  const { config, chain, clock, log, work } = base
  return new AvailabilityRecorder({
    ...needs,
    dataFolder: config.dataFolder,
    genesis: chain.genesis,
    wallNow: clock.wallNow,
    log,
    noteObstacle: (why) => work.note('availability', why),
  })
}
