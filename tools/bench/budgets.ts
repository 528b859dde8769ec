/**
 * The budget of each benchmark of accuracy. A benchmark takes its rho from here, and the manual's
 * captions hold it against the policy for production.
 */
import { allowanceOf } from '@scs/client/internal/task/budget-estimate.ts';
import { asRho } from '@scs/protocol/core';
import { productionPolicy } from '@scs/trial';
import { digits } from './figures.ts';

/** The rho of one question in each of three Vaults, for the benchmarks that run under no shipped policy. */
export const RHOS = {
  'sql-accuracy': [0.125, 0.05, 0.00116],
  'sql-coverage': [0.005, 0.025, 0.1],
  'sql-keys': [0.02],
  'sql-breakdowns': [0.05, 0.5],
  // This follows from the tests' policy, whose limit 25 counts share.
  noise: [0.02],
  fits: [0.1],
  'fit-bias': [0.03, 0.1],
  predictor: [0.005],
  lookalike: [0.001, 0.005, 0.025, 0.1],
} as const;

const POLICIES = {
  'sql-bias': ['production'],
  'sql-studies': ['production', 'study'],
  'sql-year': ['production'],
  'sql-drift': ['production'],
  'sql-again': ['production'],
  'sql-counts': ['production'],
  tpch: ['production'],
  campaign: ['production', 'study'],
  adjusted: ['study'],
  flchain: ['study'],
} as const;

const VAULTS = 3;

const rangeOf = (numbers: readonly number[], text: (number: number) => string): string =>
  [...new Set([Math.min(...numbers), Math.max(...numbers)].map(text))].join(' to ');

/** A sentence that names the benchmark's policy, or its budget as a multiple of production's. */
export const budgetSentence = (name: string): string | undefined => {
  const policies = new Map<string, readonly string[]>(Object.entries(POLICIES)).get(name);
  if (policies) return `Policy: ${policies.map((policy) => `\`${policy}\``).join(' and ')}.`;
  const rhos = new Map<string, readonly number[]>(Object.entries(RHOS)).get(name);
  if (!rhos) return undefined;
  const quarter = asRho(allowanceOf(productionPolicy(), 'analytics', VAULTS).share);
  const times = rangeOf(rhos, (rho) => digits(rho / quarter, 2));
  return `Budget of one question: rho ${rangeOf(rhos, String)}, or ${times} times a quarter's under \`production\`.`;
};
