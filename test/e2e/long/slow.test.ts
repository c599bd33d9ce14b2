import { E2eNetwork } from '../../support/e2e/network.ts'
import { testPlacement } from '../../support/e2e/placement.ts'

testPlacement(async (options) => ({ network: await E2eNetwork.start(options), votes: async () => undefined }))
