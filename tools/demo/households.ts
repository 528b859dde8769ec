/**
 * Computes the training rows of examples/propensity/train.yaml with plain SQL on the demo's files.
 * No party of the protocol sees them.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { ModelSpec, type LearnerTraining } from '@scs/protocol/plan';
import { aFeature, aTraining } from '@scs/protocol/testing/training.ts';
import { withDuckDb, type DemoData, type Enterprise } from './data.ts';
import { repository } from './folders.ts';

const Manifest = z.object({ spec: z.object({ train: z.object({ model: ModelSpec.required({ features: true }) }) }) });
const { features } = Manifest.parse(parse(readFileSync(join(repository, 'examples/propensity/train.yaml'), 'utf8')))
  .spec.train.model;
/** The example's bounds and scales; its conditions are in the SQL below. */
export const propensity: LearnerTraining = aTraining('logistic', {
  features: features.map(({ name, most, scale = 'log' }) => aFeature(name, most, scale)),
});

export interface Household {
  readonly subject: string;
  /** The features, then the label. */
  readonly row: readonly number[];
  /** The usages that it consents to. */
  readonly usages: readonly string[];
}
export const households = (data: DemoData, enterprise: Enterprise, shiftDays = 0): Promise<readonly Household[]> =>
  withDuckDb(async (db) => {
    const reader = await db.runAndReadAll(`
      WITH purchase AS (
        SELECT subject, "purchase.cents" AS cents, "purchase.coupon" AS coupon, "purchase.commodity" AS commodity,
               DATE '2017-07-01' + ${shiftDays} - "purchase.day" AS ago, ago BETWEEN 1 AND 181 AS half, ago BETWEEN 1 AND 30 AS recent
        FROM read_parquet('${data.records[enterprise]}')
      ), consent AS (
        SELECT subject, usage FROM read_parquet('${data.consents[enterprise]}') GROUP BY ALL HAVING arg_max(state, time) = 'granted'
      )
      SELECT subject, (SELECT string_agg(usage) FROM consent WHERE consent.subject = purchase.subject) AS usages,
             count(DISTINCT ago) FILTER (half) AS visits,
             count(DISTINCT ago) FILTER (recent) AS visits_last_month,
             coalesce(min(ago) FILTER (half), 181) AS days_away,
             sum(cents) FILTER (half) AS spend,
             sum(cents) FILTER (recent) AS spend_last_month,
             count(*) FILTER (half AND commodity = 'COFFEE') AS coffees,
             count(*) FILTER (half AND coupon = 'maker') AS maker_coupons,
             count(DISTINCT ago) FILTER (half AND coupon = 'campaign') AS redemptions,
             count(*) FILTER (ago BETWEEN -183 AND 0 AND coupon = 'campaign') AS label
      FROM purchase GROUP BY subject ORDER BY subject`);
    return reader.getRowObjects().map((record) => ({
      subject: String(record['subject']),
      row: [...features, { name: 'label', most: 1 }].map(({ name, most }) => Math.min(Number(record[name]), most)),
      usages: record['usages']?.toString().split(',') ?? [],
    }));
  });
