/** For `core`, which may import only types from `crypto`. */
export { sameBytes } from '../crypto/bytes.ts'
