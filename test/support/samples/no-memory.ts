/** RG13: what a node shows that has promised nothing and kept no view. */
export const NO_MEMORY = { promised: null, nodes: [], recovered: null, view: null, isStored: true } as const
