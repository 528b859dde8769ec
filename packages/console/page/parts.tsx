/** Components that several screens share. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { StatusTone, HealthStatus, TableRows } from '../src/api.ts';
import type { Loaded } from './server.ts';
import { Runbook, ProblemNotice } from './trouble.tsx';
import { capitalizeFirst, number, stateText } from './format.ts';

interface Titled {
  readonly title: string;
  readonly beside?: ComponentChildren;
  readonly children?: ComponentChildren;
}

/**
 * The heading takes the focus, so that keyboards and screen readers start at the top of a new
 * screen.
 */
export const Heading = ({ title, beside, children }: Titled): ComponentChildren => {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = `${title} · Symphony`;
    if (!document.activeElement?.closest('main')) heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [title]);
  return (
    <div class="spread">
      <div>
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        <p class="quiet">{children}</p>
      </div>
      {beside}
    </div>
  );
};

export const Card = ({ title, beside, children }: Titled): ComponentChildren => (
  <section class="card" aria-label={title}>
    <div class="spread">
      <h2>{title}</h2>
      {beside}
    </div>
    {children}
  </section>
);

interface FoldedProps extends Pick<Titled, 'title' | 'children'> {
  /** A summary beside the title, so that few readers need to unfold the section. */
  readonly hint?: string | undefined;
  readonly onToggle?: (isOpen: boolean) => void;
}
export const Folded = ({ title, hint, onToggle, children }: FoldedProps): ComponentChildren => (
  <section class="folded" aria-label={title}>
    <details onToggle={(event) => onToggle?.(event.currentTarget.open)}>
      <summary>
        <b>{title}</b> <span class="quiet">{hint}</span>
      </summary>
      <div class="stack">{children}</div>
    </details>
  </section>
);

export const Paragraphs = ({
  of,
  class: className,
}: {
  readonly of: readonly string[];
  readonly class?: string;
}): ComponentChildren => of.map((text) => <p class={className}>{text}</p>);

export const Waiting = ({ children }: { readonly children: ComponentChildren }): ComponentChildren => (
  <p class="row quiet" role="status">
    <StatusMark mood="waiting" />
    {children}
  </p>
);
interface LoadedViewProps<T> {
  readonly loaded: Loaded<T>;
  readonly doing: string;
  readonly children: (value: T) => ComponentChildren;
}
/** Shows the progress, the problem, and the last value. */
export const LoadedView = <T,>({
  loaded: { value, problem },
  doing,
  children,
}: LoadedViewProps<T>): ComponentChildren => (
  <>
    <ProblemNotice problem={problem} />
    {value === undefined ? !problem && <Waiting>{doing}…</Waiting> : children(value)}
  </>
);

const MARKS = {
  good: { label: 'fine', path: 'm6 10.5 3 3 5-6.5' },
  bad: { label: 'failed', path: 'm7 7 6 6m0-6-6 6' },
  waiting: { label: 'waiting', path: 'M10 5.5V10l3 2' },
  idle: { label: 'open', path: 'M7 10h6' },
} as const;
export const StatusMark = ({ mood }: { readonly mood: StatusTone }): ComponentChildren => (
  <svg class={`mark ${mood}`} viewBox="0 0 20 20" role="img" aria-label={MARKS[mood].label}>
    <path d={MARKS[mood].path} />
  </svg>
);
interface StatusLineProps {
  readonly of: HealthStatus;
  readonly href?: string;
  readonly children?: ComponentChildren;
}
export const StatusLine = ({
  of: { name, mood, message, reason },
  href,
  children,
}: StatusLineProps): ComponentChildren => (
  <li>
    <StatusMark mood={mood} />
    <div>
      {href ? <a href={href}>{name}</a> : <b>{name}</b>}
      <p class="quiet">{capitalizeFirst(message)}</p>
      {children}
      {mood !== 'good' && <Runbook reason={reason} />}
    </div>
  </li>
);
export const statusLines = (statuses: readonly HealthStatus[]) => statuses.map((one) => <StatusLine of={one} />);

export const toneOfState = (state: string): StatusTone => {
  if (state === 'completed') return 'good';
  return state === 'rejected' || state === 'timed_out' ? 'bad' : 'waiting';
};
export const StateBadge = ({ state }: { readonly state: string }): ComponentChildren => (
  <span class={`badge ${toneOfState(state)}`}>{capitalizeFirst(stateText(state))}</span>
);

interface FigureProps {
  readonly name?: string;
  readonly value: string;
  readonly children?: ComponentChildren;
}
export const Figure = ({ name, value, children }: FigureProps): ComponentChildren => (
  <div class="figure">
    {name && <h3>{name}</h3>}
    <strong>{value}</strong>
    <p class="quiet">{children}</p>
  </div>
);
interface MeterProps {
  readonly label: string;
  readonly share: number;
  readonly text: string;
}
export const Meter = ({ label, share, text }: MeterProps): ComponentChildren => (
  <div class="meter">
    <p class="spread">
      <span>{label}</span>
      <span class="quiet">{text}</span>
    </p>
    <div>
      <div style={{ width: `${100 * share}%` }} />
    </div>
  </div>
);
export const FactList = ({ rows }: { readonly rows: TableRows }): ComponentChildren => (
  <dl>
    {rows.map(([name, value]) => (
      <>
        {name && <dt>{capitalizeFirst(name)}</dt>}
        <dd>{value}</dd>
      </>
    ))}
  </dl>
);

const PAGE_SIZE = 50;
/** Returns the first items of a long list, and a button that shows more. Printing shows all. */
export const usePagedItems = <T,>(items: readonly T[], atFirst = PAGE_SIZE) => {
  const [shownCount, setShownCount] = useState(atFirst);
  useEffect(() => {
    const expand = () => {
      setShownCount(Infinity);
      addEventListener('afterprint', () => setShownCount(shownCount), { once: true });
    };
    addEventListener('beforeprint', expand);
    return () => removeEventListener('beforeprint', expand);
  }, [shownCount]);
  const moreButton = items.length > shownCount && (
    <button onClick={() => setShownCount(shownCount * 2)}>Show more ({number(items.length - shownCount)} left)</button>
  );
  return [items.slice(0, shownCount), moreButton] as const;
};
export const Grid = ({ table: [head = [], ...rows] }: { readonly table: TableRows }): ComponentChildren => {
  const [visibleRows, moreButton] = usePagedItems(rows);
  return (
    <>
      <table>
        <thead>
          <tr>
            {head.map((name) => (
              <th>{capitalizeFirst(name)}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {visibleRows.map((row) => (
            <tr>
              {row.map((cell) => (
                <td>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {moreButton}
    </>
  );
};

interface SwitchProps<T> {
  readonly label: string;
  readonly options: readonly T[];
  readonly chosen: T;
  readonly choose: (option: T) => void;
}
export const Switch = <T extends string>({ label, options, chosen, choose }: SwitchProps<T>): ComponentChildren => (
  <div class="switch" role="group" aria-label={label}>
    {options.map((option) => (
      <button aria-pressed={option === chosen} onClick={() => choose(option)}>
        {option}
      </button>
    ))}
  </div>
);

export const PrintButton = (): ComponentChildren => <button onClick={() => print()}>Print</button>;

export const Yaml = ({ text }: { readonly text: string }): ComponentChildren => {
  const [copied, setCopied] = useState<string>();
  const copy = () => void navigator.clipboard.writeText(`${text}\n`).then(() => setCopied(text));
  return (
    <Folded title="Manifest" hint="The Task, as YAML">
      <pre class="yaml" tabIndex={0}>
        {text}
      </pre>
      <div>
        <button onClick={copy} aria-live="polite">
          {copied === text ? 'Copied' : 'Copy YAML'}
        </button>
      </div>
    </Folded>
  );
};
