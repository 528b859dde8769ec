/** Judges the published contracts for `doctor`, by a node of the user's or by the masters' word. */
import { examineContracts, Ledger, type ContractsStanding } from '@scs/client/cluster';
import { chainUrlOf } from '@scs/client/core';
import type { HealthStatus } from '@scs/console/api';
import { CODE_NOT_COMPARED, uncheckedMastersText } from '@scs/proto';
import type { Genesis } from '@scs/protocol/governance';
import { contractProblems, rotationNotes } from '../masters/contracts.ts';
import { comparisonText, lastComparison, type CodeComparison } from '../money/code-comparison.ts';
import { requiredUrl } from '../money/money.ts';
import type { Invocation } from '../shell/command.ts';
import { attempt } from './attempt.ts';

const name = 'contracts';
const PASSED = 'They are immutable, and their first masters, recovery keys, delays and supply fit the genesis.';
const FIRST_EDITION =
  `They are the first edition. Two stolen master keys can stop a recovery. Recovery keys can't withdraw a claim or name
successors. Masters that bond from one account share one bond. Offences of absence never expire. One submitter's debt can
block other people's rewards and dividends. Nothing checks who got the first supply.`.replaceAll('\n', ' ');

const codeFinding = ({ isCodeCompared }: ContractsStanding, own: CodeComparison | undefined): HealthStatus => {
  if (isCodeCompared) return { name, mood: 'good', message: `${PASSED} Their code is a release's.` };
  if (!own) return { name, mood: 'waiting', message: `${PASSED} ${CODE_NOT_COMPARED}` };
  if (own.differences.length > 0) return { name, mood: 'bad', reason: 'OwnBuildDiffers', message: comparisonText(own) };
  return { name, mood: 'good', message: `${PASSED} ${comparisonText(own)}` };
};

/** `own` is the user's last comparison of the code. */
export const contractFindings = (standing: ContractsStanding | undefined, own?: CodeComparison): HealthStatus[] => {
  if (!standing) return [];
  const findings = contractProblems(standing).map((problem): HealthStatus => ({ name, mood: 'bad', ...problem }));
  if (standing.faults.length > 0) return findings;
  findings.push(codeFinding(standing, own));
  if (standing.uncheckedGeneration)
    findings.push({ name, mood: 'waiting', message: uncheckedMastersText(standing.uncheckedGeneration) });
  for (const message of rotationNotes(standing)) findings.push({ name, mood: 'waiting', message });
  if (standing.edition === 1)
    findings.push({ name, mood: 'waiting', reason: 'ContractsOutdated', message: FIRST_EDITION });
  return findings;
};

/** Checks the contracts if a node is known. One that this machine can't reach is only a note. */
export const ownContractFindings = async (
  invocation: Invocation,
  genesis: Genesis,
): Promise<readonly HealthStatus[]> => {
  if (!genesis.chain || !chainUrlOf(invocation)) return [];
  const check = async (): Promise<HealthStatus[]> => {
    const ledger = new Ledger(requiredUrl(invocation), genesis, invocation);
    await ledger.check();
    return contractFindings(await examineContracts(ledger, genesis), await lastComparison(invocation, genesis));
  };
  return attempt(name, check, 'waiting');
};

/** Drops the masters' findings about the contracts that repeat the user's own. */
export const withoutRepeats = (findings: readonly HealthStatus[]): HealthStatus[] =>
  findings.filter((one, i) => one.name !== name || findings.findIndex(({ message }) => message === one.message) === i);
