/** Checks a Task's proof for the page, as `verify` does. */
import { connect } from '@scs/client/cluster';
import { withTexts } from '@scs/client/core';
import { Session, withPrinted } from '@scs/client/sql';
import { readProof, savedResultText, type TaskProof } from '@scs/client/tasks';
import { isPilot, PILOT_CAVEAT } from '@scs/protocol/governance';
import { keysIfGiven } from '../shell/options.ts';
import type { ProofView, TaskName } from './api.ts';
import { problemOf, valueOf, type ConsoleSources } from './sources.ts';

export const proofOf = ({ invocation }: ConsoleSources, { namespace, name }: TaskName): Promise<TaskProof> =>
  readProof(connect(withTexts(invocation, { namespace })), name, invocation.signal);

export const sealedResult = async (sources: ConsoleSources, named: TaskName): Promise<string> => {
  const proof = await proofOf(sources, named);
  return savedResultText(await withPrinted(proof, keysIfGiven(sources.invocation)));
};

/** If the chain is unreachable, all other checks still run. */
export const proofView = async (sources: ConsoleSources, named: TaskName): Promise<ProofView> => {
  const whole = await sources.toReply(() => sources.session.verify(named.name, named));
  const withoutChain = () => new Session(withTexts(sources.invocation, { 'chain-url': '' })).verify(named.name, named);
  const { found, genesis, checks } = valueOf(whole) ?? (await withoutChain());
  const away = problemOf(whole);
  return {
    pinned: found.pinned,
    simulated: genesis.enclave.kind === 'simulated',
    ...(isPilot(genesis) && { pilot: PILOT_CAVEAT }),
    problem: away,
    checks: checks.map(({ name, basis, round, proves, problem, skipped }) => ({
      name,
      basis,
      round,
      mood: problem !== undefined ? 'bad' : skipped !== undefined ? 'idle' : 'good',
      message: problem ?? (away && skipped && basis === 'chain' ? 'the chain could not be asked' : (skipped ?? proves)),
    })),
  };
};
