/** C5: only the holes of an approval may vary, and they have room for all that a client chooses. */
import { expect, test } from 'vitest';
import { wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { normsPlan } from '@scs/client/internal/sql/asking/bounds/search.ts';
import { evenBudget, sumsPlan } from '@scs/client/internal/sql/asking/budget/split.ts';
import { histogramEdges } from '@scs/statistics/internal/answer/clipping/histogram.ts';
import { resolvedPlan } from '@scs/planner/internal/assemble/check-plan.ts';
import { distinctAggregates, isMeasured } from '@scs/planner/internal/assemble/sums-statements.ts';
import { isOfPlainSums } from '@scs/planner/internal/model.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { overOf } from '@scs/client/planner';
import { plannedForApproval } from '@scs/client/sql';
import {
  checkRowsPlan,
  decodeSignedPlan,
  encodeSqlPlan,
  givesRows,
  PlanError,
  tablesOf,
  type Contribution,
  type SignedPlan,
} from '@scs/protocol/sql';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { seededRandom, type Random } from '../purchases.ts';
import { recipes } from '../recipes.ts';
import { approving, hospitals, postgres, reportOf } from './plans.ts';

const joined = joinCatalogue();
const retail = aSqlCatalogue();
const reports = [
  ...[
    "SELECT sex, count(*) FROM patient JOIN diagnosis USING (subject) WHERE code = 'E11' AND code <> 'B20' GROUP BY 1",
    'SELECT sex, sum(follow_up), avg(creatinine), count(*) FILTER (WHERE age > 60) FROM patient GROUP BY 1',
    'SELECT ward, stddev(nights), avg(cost), count(DISTINCT subject) FROM bill GROUP BY 1',
    'SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY least(nights, 9)) FROM bill',
    'SELECT sum(x) FROM (SELECT lag(cost) OVER (PARTITION BY subject, ward ORDER BY day) x FROM bill) b',
    'SELECT drug, sum(cost) FROM bill JOIN prescription USING (subject) GROUP BY 1',
    'SELECT code, count(*) FROM diagnosis GROUP BY 1 ORDER BY 2 DESC LIMIT 3',
  ].map((text) => ({ text, catalogue: hospitals })),
  ...[
    'SELECT age, count(DISTINCT email), sum(spend) FROM purchase JOIN contact USING (email) WHERE spend > 5 GROUP BY 1',
    'SELECT sample_avg(s) FROM (SELECT email, sum(spend) s FROM purchase JOIN contact USING (email) GROUP BY 1) p',
  ].map((text) => ({ text, catalogue: joined })),
];
const audience = {
  text: "SELECT subject FROM diagnosis WHERE code = 'E11' GROUP BY 1 HAVING count(*) > 2",
  catalogue: hospitals,
  terms: JSON.stringify({ audience: { expiresSeconds: 60 } }),
};

type Holder = Record<string, unknown>;
const placesIn = (holder: object, above = ''): { holder: Holder; key: string; path: string }[] =>
  Object.entries(holder).flatMap(([key, value]: [string, unknown]) => {
    const path = Array.isArray(holder) ? `${above}[]` : `${above}.${key}`;
    return [
      { holder: holder as Holder, key, path },
      ...(value && typeof value === 'object' ? placesIn(value, path) : []),
    ];
  });

/** Changes one place of the plan, and describes the change. It knows no field of a plan. */
const mutate = (plan: SignedPlan, { pick, chance }: Random): string | undefined => {
  const places = placesIn(plan);
  const { holder, key, path } = pick(pick([...Map.groupBy(places, (place) => place.path).values()]));
  const old = holder[key];
  if (typeof old === 'object' || chance(0.2)) {
    if (Array.isArray(holder)) holder.splice(Number(key), 1);
    else Reflect.deleteProperty(holder, key);
    return `drop ${path}`;
  }
  const texts = places
    .filter((place) => place.key === key && typeof place.holder[key] === 'string')
    .map((place) => place.holder[key]);
  if (typeof old === 'string') holder[key] = pick(['1233.5', '4096', pick(texts)]);
  else holder[key] = typeof old === 'number' ? old + pick([-1, 1]) : !old;
  const skipped = key === 'input' && !path.startsWith('.sides') ? plan.relations[Number(old)] : undefined;
  if (skipped?.op === 'project' && skipped.input === holder[key]) return undefined;
  const of = holder.of ? ` of ${(holder.of as Contribution).fn}` : '';
  return holder[key] === old
    ? undefined
    : `set ${path}${of} from ${JSON.stringify(old)} to ${JSON.stringify(holder[key])}`;
};

const HOLES = [
  /^set .statements.*\.weight /,
  /^set .statements\[\]\.(sums\[\]\.length|histograms\[\]\.edges\[\]) .* to "(1|4096)"/,
  /^set .statements\[\]\.scaledDown/,
  // Nobody is in so many cells.
  /\.length of people from "1" to "1233.5"/,
  /^set .relations.*\.list\[\] from "E11"/,
];
/** These ask for less or for another approved sum, or change a name that nothing reads. */
const HARMLESS = [
  /^(set|drop) .relations\[\]\.(matched|vault)/,
  /histograms.* from "creatinine" to "follow_up"/,
  /\.sharedFactor of /,
  /^drop .statements\[\](\.(sums\[\](\.sharedFactor)?|histograms\[\]|scaledDown.*|losses(\[\])?|clipped))?$/,
];

test.each([...reports, audience])('only holes may vary in $text', ({ text, catalogue, ...use }) => {
  const plan = decodeSignedPlan(plannedForApproval({ text, name: 'it' }, use, catalogue, postgres)!.sqlPlan);
  for (const statement of 'statements' in plan ? plan.statements : [])
    if (statement.kind === 'sums') statement.scaledDown = [{ sums: [...statement.sums.keys()], weight: 1 }];
  const allows = approving(plan, { parameters: [{ column: 'code' }] });
  const random = seededRandom(1);
  const tables = tablesOf(catalogue);
  const allowed = new Set<string>();
  let refused = 0;
  for (let i = 0; i < (LONG_RUN ? 3000 : 300); i++) {
    const mutant = structuredClone(plan);
    const change = mutate(mutant, random);
    try {
      if (change === undefined) continue;
      const asked = decodeSignedPlan(encodeSqlPlan(mutant));
      if (givesRows(asked)) checkRowsPlan(asked, tables);
      else resolvedPlan(asked, tables);
      if (allows(mutant)) allowed.add(change);
      else refused++;
    } catch (error) {
      if (!(error instanceof PlanError)) throw error;
    }
  }
  expect([...allowed].filter((change) => ![...HOLES, ...HARMLESS].some((kind) => kind.test(change)))).toEqual([]);
  expect(Math.min(allowed.size, refused)).toBeGreaterThan(0);
});

const WIDE_SUM = {
  text: 'SELECT sum(longest) FROM (SELECT max(nights) AS longest FROM bill GROUP BY subject) people',
  catalogue: hospitals,
};

test.each([...reports, WIDE_SUM, ...recipes().map(({ sql }) => ({ text: sql, catalogue: retail }))])(
  "a client's bounds fit the approval of $text",
  ({ text, catalogue }) => {
    const report = reportOf(text, catalogue);
    const { int, chance } = seededRandom(2);
    // A client that does not know of the rule needs the Vault's ranges, and gives round bounds.
    for (const needsApproval of [true, false, true, false, true, false]) {
      const allows = approving(wholePlan(report)!, {}, needsApproval ? [] : tablesOf(catalogue));
      for (const aggregate of distinctAggregates(report.statements)) {
        const { sums, sumKeys, block } = aggregate;
        const histograms = sums.map(({ scale, maxNorm }, i) => {
          const edges = histogramEdges(scale, maxNorm).map(Number);
          const peak = chance(0.3) ? -1 : int(0, Math.min(30, edges.length - 1));
          const values = [...edges, Infinity].map((_, bin) => (bin === peak ? 1000 : 0));
          return [sumKeys[i]!, { edges, values, deviation: 10 }] as const;
        });
        const given = sumKeys
          .filter(() => chance(0.3))
          .map((key) => [key, needsApproval ? int(1, 9999) / 7 : 500] as const);
        const known = { histograms: new Map(histograms), given: new Map(given) };
        const budgets = [
          evenBudget(aggregate, 0.1, {
            known,
            setting: { draws: 3, threshold: 20, needsApproval, keepsRanges: !needsApproval },
          }),
        ];
        const sized = sumKeys.filter((_, i) => isMeasured(aggregate, i) && block.measures.every(isOfPlainSums));
        const search = normsPlan(
          overOf(report),
          budgets,
          { toSize: new Set(sized), mayStop: true },
          undefined,
          needsApproval,
        );
        for (const plan of [sumsPlan(overOf(report), budgets), ...(search ? [search] : [])])
          expect(allows(plan), `${needsApproval} ${JSON.stringify(plan.statements)}`).toBe(true);
      }
    }
  },
);
