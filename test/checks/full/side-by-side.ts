/** Most units with real processes wait for timers. While the running ones leave the processors idle, another one starts beside them. */
import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Part, SIDE_BY_SIDE } from '../sections.ts'

type Placed = Pick<Part, 'runs'>

/**
 * Starts the units in their order, as far as they may run together.
 * @param run is told whether the unit starts on an empty machine
 */
export async function runSideBySide<Unit extends Placed>(
  units: readonly Unit[],
  run: (unit: Unit, isFirst: boolean) => Promise<void>,
  hasRoom: () => Promise<boolean> = isMachineIdle,
): Promise<void> {
  const waiting = [...units]
  const running = new Map<Unit, Promise<unknown>>()
  while (waiting.length > 0) {
    const unit = waiting.find((one) => mayJoin(one, [...running.keys()]))
    if (running.size > 0) {
      const anEnd = Promise.race(running.values()).then(() => false)
      if (!(await Promise.race([anEnd, unit === undefined ? anEnd : hasRoom()]))) continue
    }
    waiting.splice(waiting.indexOf(unit!), 1)
    const ended = run(unit!, running.size === 0).finally(() => running.delete(unit!))
    running.set(unit!, ended)
  }
  await Promise.all(running.values())
}

function mayJoin(unit: Placed, running: readonly Placed[]): boolean {
  const all = [unit, ...running]
  const having = (runs: Placed['runs']) => all.filter((one) => one.runs === runs).length
  return all.length === 1 || (all.length <= SIDE_BY_SIDE.unitsMax && having('alone') === 0 && having(undefined) <= 1)
}

async function isMachineIdle(): Promise<boolean> {
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length
  const [idleBefore, start] = [idleMs(), performance.now()]
  await sleep(SIDE_BY_SIDE.windowMs, undefined, { ref: false })
  return idleMs() - idleBefore >= SIDE_BY_SIDE.idleShareMin * (performance.now() - start)
}
