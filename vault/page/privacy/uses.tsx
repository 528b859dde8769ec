/** The Tasks that used a person's data, and how much they may still learn. */
import type { Reply } from '../api.ts';
import { companyOf, domainText, listText, percentOf, sumOf, timeText } from '../format.ts';
import { Card, Details, Facts, Hint, Rows } from '../parts.tsx';
import { common, consent, uses as texts } from '../texts.ts';

type Use = Reply<'uses'>['uses'][number];
type Budget = Reply<'uses'>['budgets'][number];

/** A person has one budget for a usage. It is used up when the largest limit allows no more. */
const byUsage = (budgets: readonly Budget[]): Map<string, Budget> =>
  new Map(budgets.toSorted((a, b) => Number(a.limit) - Number(b.limit)).map((budget) => [budget.usage, budget]));

const taskRow = (use: Use, budget: Budget | undefined) => {
  const { submitter, join } = use;
  const domains = listText(use.domain.split('+').map((read) => domainText(read.split(':')[0]!)));
  const partners = listText(join?.partners.map(companyOf) ?? []);
  const time = use.releasedAt ?? use.reservedAt;
  const parts = [
    texts.use(common.submitter(submitter), use.state === 'committed', domains, use.usage),
    join && texts.joinedWith(partners),
    time && timeText(time),
  ];
  const facts = [
    ...(budget ? [{ label: texts.share, text: `${percentOf(use.microRho, budget.limit)} %` }] : []),
    ...(join ? [{ label: texts.matching, text: texts.join(domainText(join.identifier), partners) }] : []),
    { label: texts.account, text: submitter.address },
    { label: texts.task, text: use.task },
  ];
  return (
    <Details line={parts.filter(Boolean).join(', ')}>
      <Facts facts={facts} />
    </Details>
  );
};

export const Uses = ({ uses, budgets }: Reply<'uses'>) => (
  <Card title={texts.title}>
    {uses.length > 0 && <Hint>{texts.about}</Hint>}
    <Rows label={texts.title} items={uses.toReversed()} row={(use) => taskRow(use, byUsage(budgets).get(use.usage))} />
  </Card>
);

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
    <Rows label={texts.budgets} items={[...byUsage(budgets).values()]} row={budgetRow} />
  </>
);
