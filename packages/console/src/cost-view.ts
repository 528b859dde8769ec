/** Formats what a question costs, in money and in privacy. */
import { formatSym, parseSym } from '@scs/protocol/core';
import { deltaText, personText, type PrivacyLoss } from '@scs/protocol/privacy';
import type { QuestionEstimate } from './api.ts';

export const lossView = (loss: PrivacyLoss, vaults: number): QuestionEstimate['privacyLoss'] => ({
  figure: `epsilon ${loss.epsilon}`,
  meaning: `at delta ${deltaText(loss.delta)}, for ${personText(loss, vaults)}`,
});

/** A quote is rounded up to this. The task is charged the exact price. */
const CENT = parseSym('0.01');
export const priceText = (amount: bigint): string => formatSym(((amount + CENT - 1n) / CENT) * CENT);
