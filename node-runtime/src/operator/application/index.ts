/** `@baton/node/application`: the interface of a module, and a chain for its unit tests. */
export * from '../../setup/application-module.ts'
export { type TestChain, type TestChainOptions, type TestedModule, type TestResult, testChain } from './test-chain.ts'
