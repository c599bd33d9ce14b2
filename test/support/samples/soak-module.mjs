// The module of the tester: the built-in ledger, four actions that never end, and a cache that a restart empties.
const NAME = 'unnamed'
const deep = (n) => 1 + deep(n + 1)
const BUGS = {
  loop() {
    for (;;);
  },
  pattern: () => /^(a+)+$/.test(`${'a'.repeat(60)}!`),
  recursion: () => deep(0),
  memory() {
    for (const all = []; ;) all.push({ at: all.length })
  },
}

const rateIn = (view) => Number(new TextDecoder().decode(view.get('soak/rate') ?? undefined))
const write = (key, value) => ({ ok: true, writes: [{ key, value: new TextEncoder().encode(String(value)) }] })
let cachedRate = null

const EXECUTE = {
  ...BUGS,
  which: () => ({ ok: true, writes: [], data: NAME }),
  raise: (_given, _context, view) => write('soak/rate', rateIn(view) + 1),
  charge(_given, _context, view) {
    cachedRate ??= rateIn(view)
    return write('soak/fee', cachedRate)
  },
}

export default {
  interface: 1,
  create({ builtIn }) {
    const ledger = builtIn()
    return {
      name: ledger.name,
      snapshot: ledger.snapshot,
      actions: Object.fromEntries(Object.entries(EXECUTE).map(([name, execute]) => [name, { arguments: {}, execute }])),
      accept: (...given) => ledger.accept(...given),
      check: (...given) => ledger.check(...given),
      execute: (...given) => ledger.execute(...given),
      query: (...given) => ledger.query(...given),
    }
  },
}
