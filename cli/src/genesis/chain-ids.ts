/** The chain ids of the networks that a group's file can name. */
export const CHAIN_IDS = { mainnet: 1, testnet: 2, devnet: 4 } as const;
