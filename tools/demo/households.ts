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
const manifestText = readFileSync(join(repository, 'examples/propensity/train.yaml'), 'utf8');
const { features } = Manifest.parse(parse(manifestText)).spec.train.model;

/** The columns of a training row. Each value is clipped to `most`, so the label is 0 or 1. */
const COLUMNS = [...features, { name: 'label', most: 1 }];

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

/** The features look back from this day, and the label looks ahead from it. */
const CUTOFF_DAY = '2017-07-01';
const HALF_YEAR_DAYS = 181;
const MONTH_DAYS = 30;
const LABEL_DAYS_AHEAD = 183;

/**
 * Selects one row for each household. `ago` is the number of days from a purchase to the cutoff.
 * `half` marks the half year before the cutoff, and `recent` its last month. The label counts the
 * purchases with a campaign's coupon from the cutoff on.
 */
const householdsSql = (data: DemoData, enterprise: Enterprise, shiftDays: number): string => `
      WITH purchase AS (
        SELECT subject, "purchase.cents" AS cents, "purchase.coupon" AS coupon, "purchase.commodity" AS commodity,
               DATE '${CUTOFF_DAY}' + ${shiftDays} - "purchase.day" AS ago, ago BETWEEN 1 AND ${HALF_YEAR_DAYS} AS half, ago BETWEEN 1 AND ${MONTH_DAYS} AS recent
        FROM read_parquet('${data.records[enterprise]}')
      ), consent AS (
        SELECT subject, usage FROM read_parquet('${data.consents[enterprise]}') GROUP BY ALL HAVING arg_max(state, time) = 'granted'
      )
      SELECT subject, (SELECT string_agg(usage) FROM consent WHERE consent.subject = purchase.subject) AS usages,
             count(DISTINCT ago) FILTER (half) AS visits,
             count(DISTINCT ago) FILTER (recent) AS visits_last_month,
             coalesce(min(ago) FILTER (half), ${HALF_YEAR_DAYS}) AS days_away,
             sum(cents) FILTER (half) AS spend,
             sum(cents) FILTER (recent) AS spend_last_month,
             count(*) FILTER (half AND commodity = 'COFFEE') AS coffees,
             count(*) FILTER (half AND coupon = 'maker') AS maker_coupons,
             count(DISTINCT ago) FILTER (half AND coupon = 'campaign') AS redemptions,
             count(*) FILTER (ago BETWEEN -${LABEL_DAYS_AHEAD} AND 0 AND coupon = 'campaign') AS label
      FROM purchase GROUP BY subject ORDER BY subject`;

/** Returns an enterprise's households. `shiftDays` is added to the cutoff day. */
export const households = (data: DemoData, enterprise: Enterprise, shiftDays = 0): Promise<readonly Household[]> =>
  withDuckDb(async (db) => {
    const reader = await db.runAndReadAll(householdsSql(data, enterprise, shiftDays));
    return reader.getRowObjects().map((record) => ({
      subject: String(record['subject']),
      row: COLUMNS.map(({ name, most }) => Math.min(Number(record[name]), most)),
      usages: record['usages']?.toString().split(',') ?? [],
    }));
  });
