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
      <p>
        <b>{verdict}</b> {assumes.length > 0 && 'That assumes:'}
      </p>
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

/** A mistake in the field takes the estimate away. So the field stays once it was used, or nobody could fix it. */
export const LiftExpectations = ({ text, estimate, change }: ExpectationsProps) =>
  text !== undefined || estimate?.statements.some(({ lifts }) => lifts) ? (
    <label class="field">
      Expected of a lift
      <input
        type="text"
        placeholder="people=20000; holdout=10%; rate=5%; lift=1.5"
        value={text ?? ''}
        onInput={(event) => change(event.currentTarget.value)}
      />
    </label>
  ) : null;
