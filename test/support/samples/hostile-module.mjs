// A module with ordinary bugs. Each action does harm only with a large `n`.
const deep = (n) => (n === 0 ? 0 : 1 + deep(n - 1))
const FAULTS = {
  loop(n) {
    while (n > 9);
  },
  catching(n) {
    while (n > 9) {
      try {
        while (n > 9);
      } catch {}
    }
  },
  pattern: (n) => /^(a+)+$/.test(`${'a'.repeat(Math.min(n, 60))}!`),
  recursion: deep,
  huge: (n) => new Array(n).fill(0),
  hidden(n) {
    try {
      Buffer.alloc(n, 1)
    } catch {}
  },
  small(n) {
    for (const all = []; all.length < n;) all.push({ at: all.length })
  },
  dated(n, { time }) {
    while (new Date(time).getUTCFullYear() < n);
  },
}

export const ACTIONS = Object.keys(FAULTS)

function actionOf(fault) {
  return {
    arguments: { n: 'count' },
    execute({ n }, context) {
      fault(n, context)
      return { ok: true, writes: [] }
    },
  }
}

/** Exhausts the heap inside a built-in function that nothing watches. */
function fatal(n) {
  JSON.parse(`[${'{},'.repeat(2e7).concat(...new Array(n).fill('{},'.repeat(2e7)))}0]`)
}

let table = null
/** Correct, but for a stop in the middle. */
const lazy = {
  arguments: { n: 'count' },
  execute({ n }) {
    if (table === null) {
      table = []
      FAULTS.loop(n)
      table.push(1)
    }
    return table.length === 1 ? { ok: true, writes: [] } : { ok: false, code: 'HALF', why: 'half a table' }
  },
}

let isRunning = false
/** Correct, but a stop skips its `finally`. */
const guarded = {
  arguments: { n: 'count' },
  execute({ n }) {
    if (isRunning) throw new Error('called again')
    isRunning = true
    try {
      return actionOf(FAULTS.loop).execute({ n })
    } finally {
      isRunning = false
    }
  },
}

let isPrepared = false
/** After a stop, it succeeds at once. */
const once = (work) =>
  actionOf((n) => {
    if (isPrepared) return
    isPrepared = true
    work(n)
    isPrepared = false
  })

/** Takes so many ms on every host. The seal does not know this clock. */
function slow(ms) {
  const end = process.threadCpuUsage().user + 1_000 * ms
  while (process.threadCpuUsage().user < end) for (let turn = 0; turn < 1e5; turn++);
}

/** Reads the state at the bottom of a recursion. */
const deepRead = {
  arguments: { n: 'count' },
  execute({ n }, _, view) {
    const down = (left) => (left === 0 ? view.get(`deep/${n}`) : [down(left - 1)][0])
    try {
      down(n)
    } catch {
      return { ok: false, code: 'DEEP', why: 'too deep' }
    }
    return { ok: true, writes: [] }
  },
}

export default {
  interface: 1,
  create({ builtIn }) {
    const ledger = builtIn()
    return {
      name: ledger.name,
      snapshot: ledger.snapshot,
      actions: {
        lazy,
        guarded,
        once: once(FAULTS.loop),
        'huge-once': once(FAULTS.huge),
        'slow-once': once(slow),
        'deep-read': deepRead,
        ...Object.fromEntries(
          Object.entries({ ...FAULTS, fatal, slow }).map(([name, fault]) => [name, actionOf(fault)]),
        ),
      },
      accept(sender, context, view) {
        while (new Date(context.time).toISOString().startsWith('2096-02-29'));
        return ledger.accept(sender, context, view)
      },
      check(transaction, view) {
        while (transaction.action.key === 'endless');
        return ledger.check(transaction, view)
      },
      execute: (...given) => ledger.execute(...given),
      query(path, view) {
        while (path.startsWith('loop'));
        if (path.startsWith('slow')) slow(150)
        return ledger.query(path, view)
      },
    }
  },
}
