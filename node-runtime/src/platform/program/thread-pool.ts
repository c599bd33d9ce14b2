/**
 * AR8: shares that hang can hold four threads of Node's pool, which must also sync the log. Some versions of Node start the pool to load the first module,
 * so the size is certain only for a Node that starts after this call. False if the size was set already.
 */
export function enlargeThreadPool(): boolean {
  if (process.env.UV_THREADPOOL_SIZE) return false
  process.env.UV_THREADPOOL_SIZE = '6'
  return true
}
