import { capitalizeFirst } from '../format.ts';

const TONES: Readonly<Record<string, string>> = {
  answered: 'good',
  approved: 'good',
  refused: 'bad',
  declined: 'bad',
  failed: 'bad',
  running: 'waiting',
  waiting: 'waiting',
  'needs-approval': 'waiting',
};

export const stateText = (state: string): string => capitalizeFirst(state.replace('-', ' '));

/** The outcome of a use, or the state of a request. */
export const Badge = ({ state }: { readonly state: string }) => (
  <span class={`badge ${TONES[state] ?? 'idle'}`}>{stateText(state)}</span>
);
