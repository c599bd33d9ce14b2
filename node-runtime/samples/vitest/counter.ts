import { type ApplicationModule, defineAction, extend } from '@baton/node/application'

const add = defineAction({
  arguments: { id: 'text', by: 'count' },
  execute({ id, by }, _context, view) {
    const key = `counter/${id}`
    const sum = Number(new TextDecoder().decode(view.get(key) ?? undefined)) + by
    return {
      ok: true,
      writes: [{ key, value: new TextEncoder().encode(`${sum}`) }],
      events: [{ topic: key, data: sum }],
    }
  },
})

export default {
  interface: 1,
  create: ({ builtIn }) => extend(builtIn(), { name: 'counter', actions: { add } }),
} satisfies ApplicationModule
