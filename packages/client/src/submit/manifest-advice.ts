/** A quote's advice names the flags of `sql`, so these sentences add the manifest's fields. */
import type { ErrorCode } from '@scs/protocol/core';
import { PartialQuorum, ScsError } from '../errors.ts';

const MANIFEST_ADVICE: Partial<Record<ErrorCode, string>> = {
  BudgetExhausted: 'In a manifest, lower spec.privacy.epsilon: half of it takes a quarter of the budget.',
  FeeAboveMaximum: 'In a manifest, the limit is spec.maxFee.',
  QuorumUnreachable: 'In a manifest, the usage is spec.usage.',
};
/** A lower quorum helps only if some Vault can answer. */
const QUORUM_ADVICE = 'In a manifest, the quorum is spec.coordination.quorum.';

export const forManifest = (obstacle: ScsError): ScsError => {
  const advice = obstacle instanceof PartialQuorum ? QUORUM_ADVICE : MANIFEST_ADVICE[obstacle.code];
  return advice ? new ScsError(obstacle.code, `${obstacle.message} ${advice}`) : obstacle;
};
