/** `test/kata/policy.test.ts` judges the policies that genpolicy writes. */
import { expect, test } from 'vitest';
import { judgePolicy, openRequestWarnings } from './agent-policy.ts';

const opened = (text: string): string[] =>
  openRequestWarnings(`package agent_policy\n${text}\nother := 1`, 'file').map((line) => line.split(/[ ,]/)[2]!);

test.each([
  'default CopyRequest := true',
  '  default  CopyRequest=true  # for a test',
  'CopyRequest  :=  true',
  'CopyRequest if { true }',
  'CopyRequest if{true}',
  'CopyRequest  {\n  true\n  }',
  'CopyRequest if  true',
  '"CopyRequest":true,',
  '"CopyRequest"  :  true',
  'CopyRequest := true\n"CopyRequest": true',
])('%j opens a request', (text) => expect(opened(text)).toEqual(['CopyRequest']));

test.each([
  'default CopyRequest := false',
  '# default CopyRequest := true',
  'CopyRequest := true_if_small',
  'CopyRequest if { input.isSmall }',
  'allow_copy := true',
  '"CopyRequest": false, "Sandbox": true',
  'default DestroySandboxRequest := true\ndefault GetDiagnosticDataRequest := true',
])('%j gets no warning', (text) => expect(opened(text)).toEqual([]));

test('each open request is refused until it is named, also in a policy that is not from genpolicy', () => {
  const policy = 'package agent_policy\ndefault ReadStreamRequest := true\ndefault CopyRequest := true\n';
  const judged = (...meant: string[]) => judgePolicy(policy, 'file', [], meant);
  expect(() => judged()).toThrow("file allows ReadStreamRequest, which shows the host the enclaves' logs.");
  expect(() => judged('ReadStreamRequest')).toThrow(/CopyRequest, which no enclave needs.*--open-request CopyRequest/);
  expect(judged('ReadStreamRequest', 'CopyRequest')).toEqual([expect.stringContaining('file is not from genpolicy')]);
});
