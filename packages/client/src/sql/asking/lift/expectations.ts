/** Reads what the analyst expects of a campaign, as in `--expect people=20000` or `rate=5%`. */
import { mention, msg } from '@scs/protocol/core';
import { UsageError } from '../../../errors.ts';
import { meanAndDeviation, peopleIn, shareOf, type Expectations } from '../../../expected-figures.ts';

export interface ExpectedCampaign {
  readonly people: number | undefined;
  readonly holdout: number | undefined;
  /** For a value that is 0 or 1: its mean without the campaign, and the effect on it. */
  readonly rate: number | undefined;
  readonly lift: number | undefined;
  /** For any other value. */
  readonly amount: { readonly mean: number; readonly deviation: number } | undefined;
}

const NAMES = ['people', 'holdout', 'rate', 'lift', 'amount'];

const liftOf = ({ lift }: Expectations): number | undefined => {
  if (lift === undefined) return undefined;
  const points = Number(lift);
  if (points > 0 && points < 100) return points / 100;
  throw new UsageError(msg`${mention('expect')} lift takes percentage points, as in lift=1.5.`);
};

const amountOf = ({ amount }: Expectations): ExpectedCampaign['amount'] => {
  if (amount === undefined) return undefined;
  const moments = meanAndDeviation(String(amount));
  if (moments) return moments;
  throw new UsageError(msg`${mention('expect')} amount takes MEAN+-DEVIATION, as in amount=4+-12.`);
};

/** Throws UsageError. */
export const expectedCampaign = (expected: Expectations = {}): ExpectedCampaign => {
  const unknown = Object.keys(expected).find((name) => !NAMES.includes(name));
  if (unknown !== undefined)
    throw new UsageError(msg`${mention('expect')} knows no ${unknown}. A lift has ${NAMES.join(', ')}.`);
  return {
    people: peopleIn(expected),
    holdout: shareOf(expected, 'holdout'),
    rate: shareOf(expected, 'rate'),
    lift: liftOf(expected),
    amount: amountOf(expected),
  };
};
