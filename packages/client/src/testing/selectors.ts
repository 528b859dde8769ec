/** The API server's selectors, in the forms that the client sends. */
import type { Task } from '@scs/protocol/resources';
import type { TaskSelection } from '../kube/client.ts';

const matches = (selector: string, values: Readonly<Record<string, string | undefined>>): boolean =>
  (selector.match(/[^,(]+(\(.*?\))?/g) ?? []).every((term) => {
    if (term.startsWith('!')) return values[term.slice(1)] === undefined;
    const [, key, operator, wanted] = /^(.+?)(!=|=| in \()(.*?)\)?$/.exec(term) ?? [];
    if (!operator) return values[term] !== undefined;
    return wanted!.split(',').includes(values[key!] ?? '') !== (operator === '!=');
  });

export const selected = (
  tasks: Iterable<Task>,
  { labelSelector = '', fieldSelector = '' }: TaskSelection = {},
): Task[] =>
  [...tasks].filter(({ metadata, spec, status }) => {
    const fields = { 'spec.submitter': spec.submitter, 'spec.class': spec.class, 'status.state': status?.state };
    return matches(labelSelector, metadata.labels ?? {}) && matches(fieldSelector, fields);
  });
