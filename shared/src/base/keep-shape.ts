const kept: object[] = []

/**
 * Keeps one instance of a class whose other instances are short-lived. If a full collection finds none, V8 drops their hidden class, and with it the
 * compiled code of every function that has used one. The instance is never used, so its arguments may be `UNUSED`.
 */
export function keepShape(instance: object): void {
  kept.push(instance)
}

export const UNUSED = null as never
