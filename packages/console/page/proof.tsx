/** The checks of a result's proof. */
import { useState } from 'preact/hooks';
import type { ProofView, TaskName } from '../src/api.ts';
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
  return `${good.length} of ${formatCount(checks.length, 'check')} hold${idle.length > 0 ? `; ${idle.length} could not be made` : ''}.`;
};
export const verdictOf = ({ checks, simulated, pilot }: ProofView, caveat = 'The enclaves are simulated.'): string =>
  `${tallyText(checks)}${simulated ? ` ${pilot ?? caveat}` : ''}`;
const hasFailed = (checks: ProofView['checks']): boolean => checks.some(({ mood }) => mood === 'bad');

export const CheckList = (proof: ProofView) => {
  const { checks, pinned, simulated, problem } = proof;
  return (
    <>
      <p class={`verdict ${hasFailed(checks) ? 'bad' : simulated ? 'waiting' : 'good'}`} role="status">
        {verdictOf(proof, SIMULATED)}
      </p>
      {!pinned && <p class="quiet">This trusts the cluster's genesis. Pin it with --genesis FILE.</p>}
      <ProblemNotice problem={problem} />
      {[...Map.groupBy(checks, ({ round }) => round)].map(([round, roundChecks]) => {
        const list = (
          <ol class="lines checks">
            {roundChecks.map((check) => (
              <StatusLine of={check}>
                <span class="basis quiet">by {check.basis}</span>
              </StatusLine>
            ))}
          </ol>
        );
        return round === undefined ? (
          list
        ) : (
          <details open={hasFailed(roundChecks)}>
            <summary>
              Round {round}: {tallyText(roundChecks)}
            </summary>
            {list}
          </details>
        );
      })}
    </>
  );
};

interface ProofProps {
  readonly named: TaskName;
  readonly version: string;
}
const Checks = ({ named, version }: ProofProps) => (
  <LoadedView
    loaded={useApi('proof', named, { version })}
    doing="Checking signatures, certificates and sums on this machine"
  >
    {(proof) => <CheckList {...proof} />}
  </LoadedView>
);

/** The folded section on a proof. The checks run each time that it is unfolded. */
export const Proof = (props: ProofProps) => {
  const [isOpen, setOpen] = useState(false);
  return (
    <Folded title="Proof" hint="Check each link on this machine, from the signature on" onToggle={setOpen}>
      {isOpen && <Checks {...props} />}
    </Folded>
  );
};
