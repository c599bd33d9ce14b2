/** What the OpenAPI documents of a node and of the control plane do for the programs that generate clients from them. */

/** The name of the method for an operation such as `cancel-switchover`. */
export function operationIdOf(act: string): string {
  return act.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase())
}

/** Generators for Java would take 32 bits for an integer, and make code that does not compile for a flag with only one value. */
export function forGenerators(document: object): object {
  return JSON.parse(JSON.stringify(document), (_, value) => {
    const types = [value?.type].flat()
    if (types.includes('integer')) return { ...value, format: 'int64' }
    if (!types.includes('boolean')) return value
    const { const: only, enum: values, ...flag } = value
    const always = only ?? values?.[0]
    return always === undefined ? flag : { description: `Always ${always}.`, ...flag }
  })
}
