type Writable<Value> = Value extends string | number
  ? Value
  : Value extends object
    ? { -readonly [Key in keyof Value]: Writable<Value[Key]> }
    : Value

/** Drops only `readonly`, which JSON does not know, so that the compiler compares an answer with its schema. */
export function asJson<Value>(value: Value): Writable<Value> {
  return value as Writable<Value>
}
