import { expect, test } from 'vitest';
import { admissionProblems } from './admission.ts';
import { parseMetrics } from './metrics.ts';
import { summarizeGroup } from './status-table.ts';

const GONE = 'scs_namespace_condition{submitter_namespace="team-2",code="NamespaceUnavailable"} 1';
const waited = (seconds: number): string => `scs_admission_wait_seconds ${seconds}`;

test.each([
  [[], []],
  [[waited(120), waited(900)], []],
  [[waited(200), waited(900)], ['Tasks TasksNotAdmitted: A Task has waited 3 minutes for its admission']],
  [[GONE, ''], ['namespace/team-2 NamespaceUnavailable: One master admits no Task from namespace team-2']],
  [[GONE, GONE], ['namespace/team-2 NamespaceUnavailable: The masters admit no Task from namespace team-2']],
])('the metrics %j give %j', (texts, lines) => {
  const problems = admissionProblems([...texts.map(parseMetrics), undefined]);
  expect(problems.map(({ name, reason, message }) => `${name} ${reason}: ${message.split('.')[0]}`)).toEqual(lines);
});

test('`masters` gives the repair for a namespace, and does not call a starting master fine', () => {
  const { masters, notes } = summarizeGroup([`scs_log_height 4\n${GONE}`, 'process_open_fds 9'].map(parseMetrics));
  expect(masters.map(({ condition }) => condition)).toEqual(['fine', 'Starting']);
  expect(notes.at(-1)).toMatch(/^NamespaceUnavailable: .* remove it from the chart's submitterNamespaces/);
});
