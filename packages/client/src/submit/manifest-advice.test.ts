import { expect, test } from 'vitest';
import { PartialQuorum, ScsError } from '../errors.ts';
import { forManifest } from './manifest-advice.ts';

test.each([
  ['some Vaults', new PartialQuorum('One is away.', 2), 'spec.coordination.quorum'],
  ['no Vault', new ScsError('QuorumUnreachable', 'None offers it.'), 'spec.usage'],
])('if %s can answer, the advice names the field that can help', (_, obstacle, field) => {
  expect(forManifest(obstacle).message.match(/spec(\.\w+)+/g)).toEqual([field]);
});
