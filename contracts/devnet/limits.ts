/** The devnet's limits, which match Aptos' wherever it has one. */

/** This ratio makes a transfer cost about what it costs on Aptos. */
export const vmGasPerUnit = 100n;
export const maxGasAmount = 2_000_000n;
export const minGasAmount = 2n;
export const minGasUnitPrice = 100n;
export const maxGasUnitPrice = 10_000_000_000n;
/** Storage is priced in coins per new entry and per added byte, as on Aptos (AIP-141). */
export const storageFeePerEntry = 400_000n;
export const storageFeePerByte = 400n;
/** A view's limit in VM gas, which takes well under a second. */
export const viewGas = 200_000_000n;

/** In Aptos' internal gas (`aptos-gas.ts`). */
export const maxExecutionGas = 9_200_000_000;
export const maxIoGas = 10_000_000_000;

export const maxWriteOps = 8192;
export const maxWriteOpBytes = 1024 * 1024;
export const maxWriteBytes = 10 * 1024 * 1024;
export const maxEventBytes = 1024 * 1024;
export const maxEventsBytes = 10 * 1024 * 1024;

export const mempoolTransactions = 10_000;
export const mempoolTransactionsPerSender = 1_000;
export const blockTransactions = 500;
/** A block is closed after this long, so that requests are not starved. */
export const blockBudgetMs = 100;
/** The longest allowed time until a transaction expires, as in Aptos' mempool. */
export const maxTimeToLiveSecs = 24 * 3600;
export const maxWaiters = 2_000;
export const waitByHashMs = 1_000;
