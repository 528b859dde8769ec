/** Checks a Task's proof for the page, as `verify` does. */
import { connect } from '@scs/client/cluster';
import { withTexts, keysIfGiven } from '@scs/client/core';
import { Session, withPrinted } from '@scs/client/sql';
import { readProof, savedResultText, type TaskProof } from '@scs/client/tasks';
import { isPilot, PILOT_CAVEAT } from '@scs/protocol/governance';
import type { ProofView, TaskName } from './api.ts';
import { problemOf, valueOf, type ConsoleSources } from './sources.ts';

export const proofOf = ({ settings }: ConsoleSources, { namespace, name }: TaskName): Promise<TaskProof> =>
  readProof(connect(withTexts(settings, { namespace })), name, settings.signal);

export const sealedResult = async (sources: ConsoleSources, named: TaskName): Promise<string> => {
  const proof = await proofOf(sources, named);
  return savedResultText(await withPrinted(proof, keysIfGiven(sources.settings)));
};

/** If the chain is unreachable, all other checks still run. */
export const proofView = async (sources: ConsoleSources, named: TaskName): Promise<ProofView> => {
  const withChain = await sources.toReply(() => sources.session.verify(named.name, named));
  const withoutChain = () => new Session(withTexts(sources.settings, { 'chain-url': '' })).verify(named.name, named);
  const { found, genesis, checks } = valueOf(withChain) ?? (await withoutChain());
  const chainProblem = problemOf(withChain);
  return {
    pinned: found.pinned,
    simulated: genesis.enclave.kind === 'simulated',
    ...(isPilot(genesis) && { pilot: PILOT_CAVEAT }),
    problem: chainProblem,
    checks: checks.map(({ name, basis, round, proves, problem, skipped }) => ({
      name,
      basis,
      round,
      mood: problem !== undefined ? 'bad' : skipped !== undefined ? 'idle' : 'good',
      message:
        problem ??
        (chainProblem && skipped && basis === 'chain' ? 'the chain could not be asked' : (skipped ?? proves)),
    })),
  };
};
