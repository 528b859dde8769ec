/**
 * Shows the checks of a result's proof, which the console's server runs. A check's `mood` is its
 * outcome: `good` if it holds, `bad` if it failed, and `idle` if it was skipped.
 */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ProofView, StatusTone, TaskName } from '../src/api.ts';
import { formatCount } from './format.ts';
import { Folded, LoadedView, StatusLine } from './parts.tsx';
import { useApi } from './server.ts';
import { ProblemNotice } from './trouble.tsx';

const SIMULATED =
  'But the enclaves are simulated: whoever runs their machines could read the data and forge the parts of this result, and these checks would not show it.';

const tallyText = (checks: ProofView['checks']): string => {
  const { good = [], bad = [], idle = [] } = Object.groupBy(checks, ({ mood }) => mood);
  if (bad.length > 0)
    return `${bad.length} of ${formatCount(checks.length, 'check')} failed. Do not rely on this result.`;
  const skipped = idle.length > 0 ? `; ${idle.length} could not be made` : '';
  return `${good.length} of ${formatCount(checks.length, 'check')} hold${skipped}.`;
};
/**
 * Sums up the checks, and adds a caveat if the enclaves are simulated. A pilot, which is a group
 * without enclave hardware, brings its own caveat in `pilot`.
 */
export const verdictOf = ({ checks, simulated, pilot }: ProofView, caveat = 'The enclaves are simulated.'): string =>
  simulated ? `${tallyText(checks)} ${pilot ?? caveat}` : tallyText(checks);
const hasFailed = (checks: ProofView['checks']): boolean => checks.some(({ mood }) => mood === 'bad');

const toneOf = ({ checks, simulated }: ProofView): StatusTone => {
  if (hasFailed(checks)) return 'bad';
  return simulated ? 'waiting' : 'good';
};

interface CheckGroupProps {
  /** The round of a training. Checks that belong to no round are never folded. */
  readonly round: number | undefined;
  readonly checks: ProofView['checks'];
}
const CheckGroup = ({ round, checks }: CheckGroupProps): ComponentChildren => {
  const list = (
    <ol class="lines checks">
      {checks.map((check) => (
        <StatusLine of={check}>
          <span class="basis quiet">by {check.basis}</span>
        </StatusLine>
      ))}
    </ol>
  );
  if (round === undefined) return list;
  return (
    <details open={hasFailed(checks)}>
      <summary>
        Round {round}: {tallyText(checks)}
      </summary>
      {list}
    </details>
  );
};

export const CheckList = (proof: ProofView): ComponentChildren => {
  const { checks, pinned, problem } = proof;
  const byRound = Map.groupBy(checks, ({ round }) => round);
  return (
    <>
      <p class={`verdict ${toneOf(proof)}`} role="status">
        {verdictOf(proof, SIMULATED)}
      </p>
      {!pinned && <p class="quiet">This trusts the cluster's genesis. Pin it with --genesis FILE.</p>}
      <ProblemNotice problem={problem} />
      {[...byRound].map(([round, roundChecks]) => (
        <CheckGroup round={round} checks={roundChecks} />
      ))}
    </>
  );
};

interface ProofProps {
  readonly named: TaskName;
  readonly version: string;
}
const Checks = ({ named, version }: ProofProps): ComponentChildren => (
  <LoadedView
    loaded={useApi('proof', named, { version })}
    doing="Checking signatures, certificates and sums on this machine"
  >
    {(proof) => <CheckList {...proof} />}
  </LoadedView>
);

/** The folded section on a proof. The checks run each time that it is unfolded. */
export const Proof = (props: ProofProps): ComponentChildren => {
  const [isOpen, setOpen] = useState(false);
  return (
    <Folded title="Proof" hint="Check each link on this machine, from the signature on" onToggle={setOpen}>
      {isOpen && <Checks {...props} />}
    </Folded>
  );
};
