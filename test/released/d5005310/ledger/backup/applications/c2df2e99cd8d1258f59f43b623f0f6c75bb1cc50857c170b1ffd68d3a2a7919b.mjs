/** Shipments on top of the built-in ledger: a holder hands one over to the next. This second version counts the handovers, and lets the last holder deliver. */
const text = {
  encode: (value) => new TextEncoder().encode(JSON.stringify(value)),
  decode: (bytes) => JSON.parse(new TextDecoder().decode(bytes)),
}

const keyOf = (id) => `shipment/${id}`
const refuse = (code, why) => ({ ok: false, code, why })

function read(view, id) {
  const bytes = view.get(keyOf(id))
  return bytes === null ? null : text.decode(bytes)
}

function store(id, shipment, what) {
  return {
    ok: true,
    writes: [{ key: keyOf(id), value: text.encode(shipment) }],
    events: [{ topic: `shipment/${id}/${what}`, data: shipment }],
  }
}

/** @type {Record<string, import('@baton/node/application').OwnAction>} */
const actions = {
  register: {
    arguments: { id: 'text', kilograms: 'count' },
    execute({ id, kilograms }, { sender, time }, view) {
      if (!/^[\w-]{1,40}$/.test(id)) return refuse('BAD_ID', 'an id has up to 40 letters, digits or -')
      if (read(view, id) !== null) return refuse('KNOWN', `there is a shipment ${id} already`)
      return store(id, { holder: sender, kilograms, since: time }, 'registered')
    },
  },
  'hand-over': {
    arguments: { id: 'text', to: 'account' },
    execute({ id, to }, { sender, time }, view) {
      const shipment = read(view, id)
      if (shipment?.holder !== sender) return refuse('NOT_HOLDER', 'only its holder hands a shipment over')
      // The first version has stored no count.
      const handovers = (shipment.handovers ?? 0) + 1
      return store(id, { ...shipment, holder: to, since: time, handovers }, 'handed-over')
    },
  },
  deliver: {
    arguments: { id: 'text', remark: 'text?' },
    execute({ id, remark = '' }, { sender, time }, view) {
      const shipment = read(view, id)
      if (shipment?.holder !== sender) return refuse('NOT_HOLDER', 'only its holder delivers a shipment')
      return store(id, { ...shipment, holder: null, since: time, remark }, 'delivered')
    },
  },
}

/** @type {import('@baton/node/application').ApplicationModule} */
export default {
  interface: 1,
  create({ builtIn }) {
    const ledger = builtIn()
    return {
      name: 'shipments',
      snapshot: ledger.snapshot,
      actions,
      accept: (sender, context, view) => ledger.accept(sender, context, view),
      check: (transaction, view) => ledger.check(transaction, view),
      execute: (transaction, context, view) => ledger.execute(transaction, context, view),
      query(path, view) {
        if (!path.startsWith('shipment/')) return ledger.query(path, view)
        return { ok: true, value: read(view, path.slice('shipment/'.length)), key: path }
      },
    }
  },
}
