/**
 * The screen for the system's health. Each part loads separately, so an outage hides no other part.
 */
import { Card, Heading, LoadedView, statusLines } from './parts.tsx';
import { useApi } from './server.ts';
import { IfMoney } from './has-money.ts';

interface PartProps {
  readonly title: string;
  readonly route: 'masters' | 'chain' | 'vaults' | 'settlement';
}
const Part = ({ title, route }: PartProps) => {
  const { value, problem } = useApi(route, undefined, { everyMs: 10_000 });
  return (
    <Card title={title}>
      <LoadedView loaded={problem ? { problem } : { value }} doing="Asking">
        {(lines) =>
          lines.length === 0 ? <p class="quiet">There is none yet.</p> : <ul class="lines">{statusLines(lines)}</ul>
        }
      </LoadedView>
    </Card>
  );
};

export const HealthPage = () => (
  <>
    <Heading title="Health">How each part stands, and what to do when one fails.</Heading>
    <div class="halves">
      <Part title="Masters" route="masters" />
      <Part title="Vaults" route="vaults" />
      <IfMoney>
        <Part title="Chain node" route="chain" />
        <Part title="Settlement" route="settlement" />
      </IfMoney>
    </div>
  </>
);
