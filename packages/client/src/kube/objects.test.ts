import { expect, test } from 'vitest';
import {
  configMapFiles,
  domainSlotsFrom,
  eventsFrom,
  odometersFrom,
  secretFiles,
  settlementFrom,
  taskFrom,
  tasksFrom,
} from './objects.ts';

test('events are ordered by their last occurrence', () => {
  const warning = { type: 'Warning', reason: 'Late', message: 'late' };
  const items = [
    { lastTimestamp: '2021', series: { lastObservedTime: '2024' } },
    { eventTime: new Date(0) },
    { ...warning, eventTime: '2020', lastTimestamp: '2022' },
  ];
  const plain = { type: 'Normal', reason: '', message: '' };
  expect(eventsFrom({ items })).toEqual([
    { ...plain, time: '1970-01-01T00:00:00.000Z' },
    { ...warning, time: '2022' },
    { ...plain, time: '2024' },
  ]);
});

test('binary data and Secrets are in base64', () => {
  expect(configMapFiles({ data: { a: 'aGk=' }, binaryData: { b: 'aGk=' } })).toEqual({
    a: Buffer.from('aGk='),
    b: Buffer.from('hi'),
  });
  expect([secretFiles({ data: { a: 'aGk=' } }), secretFiles({})]).toEqual([{ a: Buffer.from('hi') }, {}]);
});

test.each([
  ['TaskMalformed', taskFrom],
  ['SettlementMalformed', settlementFrom],
  ['DomainMalformed', odometersFrom],
])('a wrong object is %s', (code, read) =>
  expect(() => read({ status: 1 })).toThrow(expect.objectContaining({ code })),
);

test('lists skip what is malformed', () => {
  expect(tasksFrom({ metadata: { continue: 'on' }, items: [{ kind: 'Task' }] })).toEqual({ tasks: [], next: 'on' });
  expect(domainSlotsFrom({})).toEqual([]);
});
