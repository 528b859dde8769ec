/** The types of the Vault's replies. Only types are imported, so no schema reaches the browser. */
import type { z } from 'zod';
import type { OperationName, operations } from '../src/rights-api/operations.ts';

export type { Wallet, WalletAction } from '@scs/protocol/economy';
export type { Fields, Receipt, ReceiptCorrection } from '../src/rights-api/receipts-api.ts';
export type { ProblemCode } from '../src/rights-api/problem.ts';
export type { Vocabulary } from '../src/receipts/words.ts';
export type Reply<Name extends OperationName> = z.infer<(typeof operations)[Name]['reply']>;
export type Service = Reply<'service'>;
