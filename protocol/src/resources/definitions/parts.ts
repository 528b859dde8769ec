/** The columns and rules that several resources have. */
import type { Column, Validation } from '../definition.ts';

export const age: Column = {
  name: 'Age',
  jsonPath: '.metadata.creationTimestamp',
  type: 'date',
  description: 'Time since creation.',
};
export const state: Column = { name: 'State', jsonPath: '.status.state', description: 'Where it stands.' };
export const reason = (jsonPath = '.status.reason'): Column => ({
  name: 'Reason',
  jsonPath,
  description: 'Why, as a stable code.',
});
const READY = '.status.conditions[?(@.type=="Ready")]';
/** Every kind that users write has these columns. */
export const readiness: readonly Column[] = [
  { name: 'Ready', jsonPath: `${READY}.status`, description: 'Whether its spec is fulfilled.' },
  state,
  reason(`${READY}.reason`),
];
export const readyMessage: Column = {
  name: 'Message',
  jsonPath: `${READY}.message`,
  priority: 1,
  description: 'What it waits for, why it failed, or what comes next.',
};
export const nameAtMost = (length: number): Validation => ({
  rule: `self.metadata.name.size() <= ${length}`,
  message: `metadata.name can have ${length} characters at most: names of other objects are made of it`,
});
export const immutable = (what: string, instead: string): Validation => ({
  rule: 'self == oldSelf',
  message: `${what} is immutable: ${instead}`,
});

/** A rule that spares a stored value. Kubernetes before 1.33 would otherwise refuse each status of its object. */
export const unlessStored = (rule: string, message: string): Validation => ({
  optionalOldSelf: true,
  rule: `oldSelf.hasValue() && oldSelf.value() == self || ${rule}`,
  message,
});
