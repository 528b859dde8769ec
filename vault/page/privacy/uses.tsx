/** The Tasks that used a person's data, and how much they may still learn. */
import type { Reply } from '../api.ts';
import { companyOf, domainText, listText, percentOf, sumOf, timeText } from '../format.ts';
import { Card, Details, Facts, Hint, Rows, type Fact } from '../parts.tsx';
import { common, consent, uses as texts } from '../texts.ts';

type Use = Reply<'uses'>['uses'][number];
type Budget = Reply<'uses'>['budgets'][number];

/**
 * Picks the entry with the largest limit for each usage. A person has one budget per usage, which
 * is used up only when the largest limit is reached. In the map, later entries overwrite earlier
 * ones.
 */
const largestByUsage = (budgets: readonly Budget[]): Map<string, Budget> =>
  new Map(budgets.toSorted((a, b) => Number(a.limit) - Number(b.limit)).map((budget) => [budget.usage, budget]));

/** Names the tables of a read set, which is written as `table+table:column`. */
const domainsText = (readSet: string): string =>
  listText(readSet.split('+').map((part) => domainText(part.split(':')[0]!)));

const partnersText = ({ partners }: NonNullable<Use['join']>): string => listText(partners.map(companyOf));

const summaryOf = (use: Use): string => {
  const isCommitted = use.state === 'committed';
  const parts: string[] = [texts.use(common.submitter(use.submitter), isCommitted, domainsText(use.domain), use.usage)];
  if (use.join) parts.push(texts.joinedWith(partnersText(use.join)));
  const time = use.releasedAt ?? use.reservedAt;
  if (time) parts.push(timeText(time));
  return parts.join(', ');
};

const factsOf = ({ microRho, join, submitter, task }: Use, budget: Budget | undefined): Fact[] => {
  const facts: Fact[] = [];
  if (budget) facts.push({ label: texts.share, text: `${percentOf(microRho, budget.limit)} %` });
  if (join) facts.push({ label: texts.matching, text: texts.join(domainText(join.identifier), partnersText(join)) });
  facts.push({ label: texts.account, text: submitter.address }, { label: texts.task, text: task });
  return facts;
};

export const Uses = ({ uses, budgets }: Reply<'uses'>) => {
  const budgetByUsage = largestByUsage(budgets);
  const taskRow = (use: Use) => (
    <Details line={summaryOf(use)}>
      <Facts facts={factsOf(use, budgetByUsage.get(use.usage))} />
    </Details>
  );
  return (
    <Card title={texts.title}>
      {uses.length > 0 && <Hint>{texts.about}</Hint>}
      <Rows label={texts.title} items={uses.toReversed()} row={taskRow} />
    </Card>
  );
};

const budgetRow = ({ usage, limit, reserved, spent }: Budget) => {
  const percent = percentOf(sumOf(reserved, spent), limit);
  return (
    <>
      <div class="spread">
        <label for={`budget-${usage}`}>{consent.usage(usage)}</label>
        <small>{limit === '0' ? texts.nothingAllowed : texts.used(percent)}</small>
      </div>
      <progress id={`budget-${usage}`} max={100} value={percent} />
    </>
  );
};

export const Budgets = ({ budgets }: Reply<'uses'>) => (
  <>
    <h3>{texts.budgets}</h3>
    <Hint>{texts.budgetsAbout}</Hint>
    <Rows label={texts.budgets} items={[...largestByUsage(budgets).values()]} row={budgetRow} />
  </>
);
