/** An `import` of `node:http` reads all its exports, and `WebSocket` among them loads the whole of Node's `fetch`: 7 MB on each thread of a node. */
export const http = process.getBuiltinModule('node:http')
