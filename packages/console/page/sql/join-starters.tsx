/** Offers the usual joins, written for the catalogue's tables. */
import type { JoinStarterView } from '../../src/api-sql.ts';
import { capitalizeFirst } from '../format.ts';
import { Card } from '../parts.tsx';
import { useApi } from '../server.ts';

export const JoinStartersCard = ({ open }: { readonly open: (starter: JoinStarterView) => void }) => {
  const { value: starters = [] } = useApi('joins', undefined);
  if (starters.length === 0) return null;
  return (
    <Card title="Across Vaults">
      <ul class="entries">
        {starters.map((starter) => (
          <li key={starter.kind}>
            <button class="entry starter" onClick={() => open(starter)}>
              {capitalizeFirst(starter.kind)} <span class="quiet">{starter.asks}</span>
            </button>
          </li>
        ))}
      </ul>
    </Card>
  );
};
