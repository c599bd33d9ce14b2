/** The value of a check that must succeed. @throws Error with the reason */
export function accepted<Value>(
  result: { readonly ok: true; readonly value: Value } | { readonly ok: false; readonly why: string },
): Value {
  if (result.ok) return result.value
  throw new Error(result.why)
}
