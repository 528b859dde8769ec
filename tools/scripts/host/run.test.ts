import { expect, test } from 'vitest';
import { run } from './run.ts';

test('a failed command is reported with its exit code and what it printed', () =>
  expect(run('sh', ['-c', 'echo why >&2; exit 3'])).rejects.toThrow('failed with 3:\nwhy'));

test('a killed command is reported with its time limit', () =>
  expect(run('tail', ['-f', '/dev/null'], { timeoutMs: 10 })).rejects.toThrow('was killed (its time limit is 0.01 s)'));
