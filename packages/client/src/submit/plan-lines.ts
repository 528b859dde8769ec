/** Describes a resolved plan in words, as lines of a name and a value. */
import { formatEpsilon } from '@scs/protocol/core';
import {
  epsilonShare,
  joinOf,
  measuresOf,
  trainingOf,
  type Plan,
  type PlanWhere,
  type ProgramPlan,
  type QueryPlan,
} from '@scs/protocol/plan';
import { escapeControls } from '@scs/runtime/escapes';
import { computeLines } from './resolve-compute.ts';

const SHOWN_VALUES = 6;

export const line = (name: string, value: string): string => `${name.padEnd(18)}${escapeControls(value)}`;

export const listed = (values: readonly string[]): string =>
  values.length > SHOWN_VALUES
    ? `${values.slice(0, SHOWN_VALUES).join(', ')} and ${values.length - SHOWN_VALUES} more`
    : values.join(', ');

const predicateText = (predicate: PlanWhere[number][number]): string => {
  if (predicate.op === 'days') return `${predicate.column} from ${predicate.from} until before ${predicate.until}`;
  if (predicate.op === 'range') {
    const bounds = [
      ...(predicate.atLeast === undefined ? [] : [`at least ${predicate.atLeast}`]),
      ...(predicate.below === undefined ? [] : [`below ${predicate.below}`]),
    ];
    return `${predicate.column} ${bounds.join(' and ') || 'of any number'}`;
  }
  if (predicate.op === 'hash')
    return `${predicate.column} in ${predicate.in.length} of ${predicate.groups} hash groups, by the key of the epoch of admission`;
  const values = listed(predicate.values);
  return predicate.op === 'in'
    ? `${predicate.column} in (${values})`
    : `${predicate.column} missing or not in (${values})`;
};

const conditionText = (alternatives: Readonly<PlanWhere[number]>): string =>
  alternatives.map(predicateText).join(' or ');

const cellText = ({ label, values }: QueryPlan['group']['cells'][number], column: string | undefined): string => {
  if (column === undefined) return `${label}: all subjects`;
  return values ? `${label}: ${column} in (${listed(values)})` : `${label}: any other ${column}`;
};

const countedLines = (plan: QueryPlan | ProgramPlan): string[] => [
  line('count', 'subjects'),
  ...(plan.kind === 'rows' ? [] : plan.where.map((alternatives) => line('where', conditionText(alternatives)))),
  ...(plan.kind === 'query'
    ? plan.group.cells.map((cell) => line('cell', cellText(cell, plan.group.column)))
    : computeLines(plan.compute, conditionText).map(([name, value]) => line(name, value))),
];

/** Says which records the plan reads, and what it counts in them. */
export const scopeLines = (plan: Plan): string[] => {
  const { vault, crossed = [] } = plan;
  const join = joinOf(plan);
  const domains = join ? join.vaults.map(({ domain }) => domain) : [plan.domain];
  const lines = [line('domain', `${[...new Set(domains)].join(' and ')}, for ${plan.usage}`)];
  if (join) lines.push(line('join', `${join.vaults.map((member) => member.vault).join(', ')}, by ${join.identifier}`));
  if (vault !== undefined) lines.push(line('vault', `${vault} alone, of whose own the query asks`));
  for (const { column, domain } of crossed)
    lines.push(line('across', `${column}, from the subject's records of ${domain}`));
  if (plan.kind === 'query' || plan.kind === 'compute' || (plan.kind === 'rows' && trainingOf(plan.compute)))
    lines.push(...countedLines(plan));
  return lines;
};

export const epsilonLine = (plan: Plan): string => {
  const split = measuresOf(plan) ? `, ${formatEpsilon(epsilonShare(plan))} for the count and for each measure` : '';
  return line('epsilon', `${formatEpsilon(plan.epsilon)} a Vault${split}`);
};

export const suppressionLine = ({ minimumResultCardinality: minimum, overlapBound }: Plan): string =>
  line(
    'suppressed',
    `cells whose noisy count is below ${minimum * overlapBound} (${minimum} times overlap bound ${overlapBound})`,
  );
