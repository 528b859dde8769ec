/** Who used the person's data, how much may still be learned, and by which rules. */
import { at, element, factList, opening, rows } from './show.js';
import { accessText, joinText, nameText, percentOf, purposeText, useText } from './words.js';

/** A person has one account of a usage, and it is used up when the domain with the largest limit allows no more. */
const byUsage = (budgets) =>
  new Map(budgets.toSorted((a, b) => Number(a.limit) - Number(b.limit)).map((budget) => [budget.usage, budget]));

const bar = ({ usage, limit, reserved, spent }) => {
  const percent = percentOf(BigInt(reserved) + BigInt(spent), limit);
  const id = `budget-${usage}`;
  const figure = element('small', {}, limit === '0' ? 'nothing is allowed' : `${percent} % used`);
  const head = element('div', { class: 'spread' }, element('label', { for: id }, nameText(purposeText(usage))), figure);
  return element('div', {}, head, element('progress', { id, max: 100, value: percent }));
};

const useRow = (use, budget) =>
  opening(
    useText(use),
    factList([
      ...(budget ? [{ label: 'Part of your budget', text: `${percentOf(BigInt(use.microRho), budget.limit)} %` }] : []),
      ...(use.join ? [{ label: 'Matching', text: joinText(use.join) }] : []),
      { label: 'Their account', text: use.submitter.address },
      { label: 'Task', text: use.task },
    ]),
  );

export const showUses = ({ uses, budgets, accesses }, keeper) => {
  const budgetOf = byUsage(budgets);
  at('uses').replaceChildren(rows('Tasks', uses.toReversed(), (use) => useRow(use, budgetOf.get(use.usage))));
  at('budgets').replaceChildren(rows('Budgets', [...budgetOf.values()], bar));
  at('accesses').replaceChildren(
    rows('Looks at your data', accesses.toReversed(), (access) => accessText(access, keeper)),
  );
};

export const showRules = ({ policy, limit }) => {
  at('limit').replaceChildren(...limit.map((sentence) => element('p', {}, sentence)));
  at('rules').parentElement.hidden = policy.length === 0;
  const rowOf = ({ heading, sentences }) =>
    opening(heading, ...sentences.map((sentence) => element('p', {}, sentence)));
  at('rules').replaceChildren(rows('Rules', policy, rowOf));
};
