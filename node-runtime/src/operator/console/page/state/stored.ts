/** Values that outlast a reload. A browser may refuse its storage; then they do not. */
import { type Signal, signal } from '@preact/signals'

export function stored<Value extends string>(
  storage: 'localStorage' | 'sessionStorage',
  name: string,
  usual: Value,
): Signal<Value> {
  const value = signal(usual)
  try {
    value.value = (window[storage].getItem(`baton-${name}`) as Value | null) ?? usual
    value.subscribe((changed) => window[storage].setItem(`baton-${name}`, changed))
  } catch {
    // It stays in memory.
  }
  return value
}
