import * as fc from 'fast-check';
import { expect, expectTypeOf, test } from 'vitest';
import { epsilonOfRho, largestRhoWithin } from './accounting.ts';
import { deltaOf, privacyLoss, type PrivacyLoss } from './privacy-loss.ts';
import {
  asMicroRho,
  asRho,
  epsilonFor,
  formatEpsilon,
  parseEpsilon,
  parseSym,
  rhoFor,
  rhoOfEpsilon,
} from '../core/amounts.ts';

const epsilon = parseEpsilon('0.5');
const microRho = rhoOfEpsilon(epsilon);
const rho = rhoFor(epsilon);

test('an epsilon of 0.5 costs a rho of 0.125', () => {
  expect([microRho, rho, asMicroRho(rho), epsilonFor(rho)]).toEqual([125_000n, 0.125, 125_000, 500_000n]);
});

test('a budget buys the largest epsilon that it pays for', () =>
  fc.assert(
    fc.property(fc.bigInt(0n, 100_000_000n), (budget) => {
      const bought = epsilonFor(asRho(budget));
      return rhoOfEpsilon(bought) <= budget && rhoOfEpsilon(bought + 1n) > budget;
    }),
  ));

type InputOf<Convert extends (...inputs: never[]) => unknown> = Parameters<Convert>[0];

test('the compiler takes no unit for another', () => {
  const loss = epsilonOfRho(microRho, deltaOf());
  expectTypeOf(microRho).not.toExtend<InputOf<typeof rhoOfEpsilon>>();
  expectTypeOf(loss).not.toExtend<InputOf<typeof rhoOfEpsilon>>();
  expectTypeOf(parseSym('1')).not.toExtend<InputOf<typeof rhoFor>>();
  expectTypeOf(epsilon).not.toExtend<InputOf<typeof epsilonOfRho>>();
  expectTypeOf(epsilon).not.toExtend<InputOf<typeof largestRhoWithin>>();
  expectTypeOf(epsilon).not.toExtend<InputOf<typeof privacyLoss>['microRho']>();
  expectTypeOf(rho).not.toExtend<InputOf<typeof asRho>>();
  expectTypeOf(asMicroRho(rho)).not.toExtend<InputOf<typeof epsilonFor>>();
  expectTypeOf(privacyLoss({ microRho, vaults: 3 }).epsilon).not.toExtend<InputOf<typeof parseEpsilon>>();
  expectTypeOf(formatEpsilon(epsilon)).not.toExtend<PrivacyLoss['epsilon']>();
});
