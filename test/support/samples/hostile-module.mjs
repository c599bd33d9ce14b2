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
    for (const all = []; all.length < n; ) all.push({ at: all.length })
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

export default {
  interface: 1,
  create({ builtIn }) {
    const ledger = builtIn()
    return {
      name: ledger.name,
      snapshot: ledger.snapshot,
      actions: {
        lazy,
        ...Object.fromEntries(Object.entries({ ...FAULTS, fatal }).map(([name, fault]) => [name, actionOf(fault)])),
      },
      accept: (...given) => ledger.accept(...given),
      check: (...given) => ledger.check(...given),
      execute: (...given) => ledger.execute(...given),
      query(path, view) {
        while (path.startsWith('loop'));
        return ledger.query(path, view)
      },
    }
  },
}
