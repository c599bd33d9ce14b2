import { Backoff, jitter, pauseAfter } from '@baton/shared/base/backoff'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { systemClock } from '../../../node-runtime/src/platform/clock.ts'
import { type JobOptions, Jobs, type Run } from '../../../node-runtime/src/platform/jobs.ts'
import { Pending } from '../../../node-runtime/src/platform/pending.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

describe('a job', () => {
  function started(options: JobOptions, run: Run = () => {}) {
    const [began, runs, errors] = [performance.now(), [] as number[], [] as unknown[]]
    const jobs = new Jobs(systemClock, (error) => errors.push(error))
    const job = jobs.add(options, () => {
      runs.push(performance.now() - began)
      return run()
    })
    jobs.start()
    return { jobs, job, runs, errors }
  }
  const taking = (ms: number) => () => new Promise<void>((resolve) => setTimeout(resolve, ms))

  test('pauses after the end of each run, for the time that the run returns or else its own', async () => {
    const pauses = [5, undefined]
    const { runs } = started({ firstMs: 1, everyMs: 100 }, () => taking(10)().then(() => pauses.shift()))
    await vi.advanceTimersByTimeAsync(200)
    expect(runs).toEqual([1, 16, 126])
  })

  test('has no timer while it rests, and a wake never delays it', () => {
    const { job, runs } = started({ firstMs: 'rest', everyMs: 100 }, () => 'rest')
    expect(vi.getTimerCount()).toBe(0)
    for (const ms of [50, 20, 80]) job.wake(ms)
    vi.advanceTimersByTime(1_000)
    expect([runs, vi.getTimerCount()]).toEqual([[20], 0])
  })

  test('that is woken during a run, runs again after that run and not beside it', async () => {
    const { job, runs } = started({ firstMs: 0, everyMs: 1_000 }, () => taking(50)().then(() => 'rest'))
    await vi.advanceTimersByTimeAsync(10)
    job.wake(0)
    await vi.advanceTimersByTimeAsync(500)
    expect(runs).toHaveLength(2)
    expect(runs[1]).toBeGreaterThanOrEqual(50)
  })

  test('does not run before the start, and keeps a wake from before it', () => {
    const [jobs, run] = [new Jobs(), vi.fn()]
    jobs.add({ firstMs: 'rest', everyMs: 1_000 }, run).wake(10)
    vi.advanceTimersByTime(100)
    expect(run).not.toHaveBeenCalled()
    jobs.start()
    vi.advanceTimersByTime(1)
    expect(run).toHaveBeenCalledOnce()
  })

  test('never runs after the stop, also if it was running, is woken, or is started again', async () => {
    const { jobs, job, runs } = started({ everyMs: 10 }, taking(50))
    await vi.advanceTimersByTimeAsync(20)
    jobs.stop()
    job.wake(0)
    jobs.start()
    await vi.advanceTimersByTimeAsync(1_000)
    expect([runs, vi.getTimerCount()]).toEqual([[10], 0])
  })

  test('with a long pause shares its moments with others, and keeps its rate', () => {
    const [jobs, moments] = [new Jobs(), [] as number[]]
    for (const [at, everyMs] of [250, 500, 1_000].entries()) {
      jobs.add({ everyMs, firstMs: 37 * at }, () => void moments.push(performance.now()))
    }
    jobs.start()
    vi.advanceTimersByTime(2_000)
    moments.length = 0
    vi.advanceTimersByTime(10_000)
    expect([moments.length, new Set(moments).size, vi.getTimerCount()]).toEqual([40 + 20 + 10, 40, 1])
  })

  test('gives what it throws to its owner, and then rests', async () => {
    const { runs, errors } = started({ everyMs: 10 }, () => Promise.reject('a bug'))
    await vi.advanceTimersByTimeAsync(100)
    expect([runs, errors]).toEqual([[10], ['a bug']])
  })
})

describe('an awaited answer', () => {
  const deadline = { ms: 100, late: () => 'late' }

  test('ends exactly once: with its answer, at its time limit, or when all are given up', async () => {
    const pending = new Pending<string>()
    const answers = [deadline, deadline, null].map((limit, id) => pending.wait(id, null, limit))
    pending.settle(0, 'first')
    pending.settle(0, 'second')
    vi.advanceTimersByTime(100)
    pending.settleAll('stopped')
    expect(await Promise.all(answers)).toEqual(['first', 'late', 'stopped'])
    expect([pending.size, vi.getTimerCount()]).toEqual([0, 0])
  })

  test('gets its time again when its question is prolonged', () => {
    const pending = new Pending<string, string>()
    for (const [id, peer] of ['a', 'b'].entries()) void pending.wait(id, peer, deadline)
    vi.advanceTimersByTime(60)
    pending.prolong((peer) => peer === 'a')
    vi.advanceTimersByTime(60)
    expect([pending.question(0), pending.question(1)]).toEqual(['a', undefined])
  })
})

test('a pause doubles with each failure up to its limit, however many there are, and begins anew after a reset', () => {
  const pauses = { firstMs: 50, mostMs: 300 }
  const backoff = new Backoff(pauses)
  expect(Array.from({ length: 5 }, () => backoff.next())).toEqual([50, 100, 200, 300, 300])
  backoff.reset()
  expect([backoff.next(), pauseAfter(10_000, pauses)]).toEqual([50, 300])
  expect([jitter(100, 0), jitter(100, 1)]).toEqual([50, 150])
})
