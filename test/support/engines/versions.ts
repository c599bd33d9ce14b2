/** The supported versions of CometBFT, as `checks/tools.ts` installs them. */
export const VERSIONS = [
  { version: '0.38', program: process.env.COMETBFT! },
  { version: '0.39', program: process.env.COMETBFT_039! },
  { version: '1.0', program: process.env.COMETBFT_1! },
] as const
