/**
 * The header's display of the user's privacy budget: how much is left, and when it is replenished.
 * The page calls a replenishment a "return", and a usage such as analytics a "purpose".
 */
import type { OwnBudget } from '../src/api.ts';
import { capitalizeFirst, formatCount, formatMinute } from './format.ts';
import { Meter } from './parts.tsx';
import { useApi, type TaskListState } from './server.ts';

const SHOWN_VAULTS = 5;
type VaultBudget = OwnBudget['usages'][number]['vaults'][number];

export const returnText = (returnsAt: string | undefined): string =>
  returnsAt ? `on ${formatMinute(returnsAt)}` : 'when two masters approve it';

const VaultMeter = ({ vault, percent, replenishEvery }: VaultBudget) => (
  <Meter
    label={vault}
    share={percent / 100}
    text={`${percent} % left${replenishEvery ? `, back once in ${replenishEvery} returns` : ''}`}
  />
);

export const Budget = ({ tasks }: { readonly tasks: TaskListState }) => {
  const newest = tasks.rows.find(({ mine }) => mine);
  const { value, problem } = useApi('budget', undefined, { everyMs: 5000, version: newest?.version });
  if (problem) return <p class="own-budget quiet">The budget is not known.</p>;
  // The purpose of the last question is most likely that of the next.
  const featured = value?.usages.find(({ usage }) => usage === (newest?.usage ?? 'analytics')) ?? value?.usages[0];
  // The server lists the Vault with the least budget left first.
  const [tightest] = featured?.vaults ?? [];
  if (!value || !featured || !tightest) return null;
  return (
    <details class="own-budget">
      <summary>
        <meter min={0} max={100} value={tightest.percent} aria-hidden="true" />
        <span>
          <b>{tightest.percent} %</b> of {value.of} left for {featured.usage}
        </span>
        <span class="quiet">
          Back {returnText(value.returnsAt)}
          {tightest.replenishEvery && ' at the earliest'}
        </span>
      </summary>
      <div class="card close" role="group" aria-label="Budget by purpose" tabIndex={0}>
        <p class="quiet">
          Each question takes from your privacy budget in the Vaults that answer. The header shows the Vault with the
          least. An owner's rule may allow you less.
        </p>
        {value.usages.map(({ usage, vaults }) => (
          <>
            <b>{capitalizeFirst(usage)}</b>
            {vaults.slice(0, SHOWN_VAULTS).map(VaultMeter)}
            {vaults.length > SHOWN_VAULTS && (
              <p class="quiet">And {formatCount(vaults.length - SHOWN_VAULTS, 'more Vault')}, with no less.</p>
            )}
          </>
        ))}
      </div>
    </details>
  );
};
