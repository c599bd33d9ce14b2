/** The versions of CometBFT that most tests run, as `checks/tools.ts` installs them. */
export const VERSIONS = [
  { version: '0.38', program: process.env.COMETBFT! },
  { version: '0.40', program: process.env.COMETBFT_040! },
  { version: '1.0', program: process.env.COMETBFT_1! },
] as const

/** 0.39 has the same messages and settings as 0.40. */
export const ALL_VERSIONS = [...VERSIONS, { version: '0.39', program: process.env.COMETBFT_039! }] as const
