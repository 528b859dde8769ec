import { mention, msg, parseSym } from '@scs/protocol/core';
import { planReport } from '@scs/planner';
import { quoteOf } from '../../sql/asking/quote.ts';
import { catalogue, context, postgres } from './a-study.ts';
import type { FitQuote } from '../../fit/quote.ts';
import type { PlannedStudy } from '../plan.ts';
import { quoteStudy, type Quoter, type Standing, type StudyQuote } from '../quote.ts';

/** Each fit costs 1 SYM, and has a made-up forecast for the people that it expects. */
export const aQuote = (
  study: PlannedStudy,
  standing: Partial<Standing> = {},
  change: Partial<FitQuote> = {},
): Promise<StudyQuote> => {
  const intervals = ['sex[M]', 'age'].map((of) => ({ of, halfWidth: 0.2, withoutNoise: 0.1 }));
  const quoter: Quoter = {
    quote: (source, options) => quoteOf(planReport(source, catalogue, postgres), options, context, new Date(0)),
    quoteFit: async (_, { epsilon, expect }) => ({
      planned: { today: undefined, training: { rounds: 7 } },
      quoteContext: context,
      cost: { rho: Number(epsilon) ** 2 / 2, price: parseSym('1'), privacyLoss: { epsilon: '1', delta: 0 } },
      noise: { vaults: 2 },
      forecast: {
        peopleNeeded: 1,
        assumes: msg`${mention('expect')} is right`,
        forecasts: (expect?.['people'] ? [Number(expect['people'])] : [10, 99]).map((people) => ({
          people,
          intervals,
        })),
      },
      obstacle: undefined,
      warnings: [],
      isStored: false,
      ...change,
    }),
  };
  return quoteStudy({ study, context, runs: [], ...standing }, () => quoter);
};
