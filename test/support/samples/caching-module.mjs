// A module that keeps a value in memory. A node that has restarted charges the new rate, and the others the first one.
let rate

export default {
  interface: 1,
  create: ({ builtIn }) =>
    Object.assign(builtIn(), {
      actions: {
        rate: {
          arguments: { rate: 'count' },
          execute: ({ rate }) => ({ ok: true, writes: [{ key: 'fees/rate', value: Uint8Array.of(rate) }] }),
        },
        charge: {
          arguments: {},
          execute(_, __, view) {
            const stored = view.get('fees/rate')
            rate ??= stored
            return { ok: true, writes: [{ key: 'fees/last', value: rate }] }
          },
        },
      },
    }),
}
