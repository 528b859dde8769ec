/** The effect that a lift can detect, and the field for the figures that this assumes. */
import type { LiftView, SqlEstimate } from '../../src/api-sql.ts';

const List = ({ items }: { readonly items: readonly string[] }) =>
  items.length > 0 ? (
    <ul class="notes">
      {items.map((item) => (
        <li>{item}</li>
      ))}
    </ul>
  ) : null;

export const LiftForecast = ({ column, verdict, assumes, smaller }: LiftView) => (
  <details open>
    <summary>
      What <code>{column}</code> can detect
    </summary>
    <div class="stack close">
      {assumes.length > 0 ? (
        <p>
          <b>{verdict}</b> That assumes:
        </p>
      ) : (
        <p class="quiet">{verdict}</p>
      )}
      <List items={assumes} />
      {smaller && <p>{smaller.heading}</p>}
      <List items={smaller?.remedies ?? []} />
    </div>
  </details>
);

interface ExpectationsProps {
  readonly text: string | undefined;
  readonly estimate: SqlEstimate | undefined;
  readonly change: (text: string) => void;
}

/**
 * A mistake in the field takes the estimate away. So the field stays once it was used, or nobody could fix it. It belongs
 * above the estimate, where it does not move while one types.
 */
export const LiftExpectations = ({ text, estimate, change }: ExpectationsProps) =>
  text !== undefined || estimate?.statements.some(({ lifts }) => lifts) ? (
    <div class="stack close">
      <label class="field">
        Expected of a lift
        <input
          type="text"
          aria-describedby="lift-example"
          autocapitalize="none"
          value={text ?? ''}
          onInput={(event) => change(event.currentTarget.value)}
        />
      </label>
      <p id="lift-example" class="quiet">
        It changes only the forecast below. For example: <code>people=20000; holdout=10%; rate=5%; lift=1.5</code>
      </p>
    </div>
  ) : null;
