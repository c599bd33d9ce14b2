import type { NodeStatus } from '../../api/node-service.ts'
import { daysText } from '../../platform/text/days.ts'
import { sizeText } from '../../platform/text/size.ts'

/** LM7: the disk that is full first, and the nodes that cannot tell. */
export function diskLines(statuses: readonly Pick<NodeStatus, 'node' | 'disk'>[]): readonly string[] {
  if (statuses.length === 0) return []
  const namesOf = (some: typeof statuses) => some.map(({ node }) => node).join(', ')
  const isFull = ({ disk }: (typeof statuses)[number]) => disk.state === 'full' || disk.state === 'stopped'
  const full = statuses.filter(isFull)
  const open = statuses.filter((one) => !isFull(one))
  const unknown = open.filter(({ disk }) => typeof disk.bytesPerDay !== 'number')
  const [first] = open
    .flatMap(({ node, disk }) => (typeof disk.daysLeft === 'number' ? { node, ...disk, days: disk.daysLeft } : []))
    .sort((a, b) => a.days - b.days)
  const said = [
    full.length > 0 && `full on ${namesOf(full)}`,
    first !== undefined &&
      `${first.node} is full in ${daysText(first.days)} at ${sizeText(first.bytesPerDay ?? 0)} a day, and no other sooner`,
    unknown.length > 0 &&
      `the growth is not known${unknown.length < statuses.length ? ` on ${namesOf(unknown)}` : ' yet'}`,
  ].filter((part) => part !== false)
  return [`Disks: ${said.join('; ') || 'none grows'}.`]
}
