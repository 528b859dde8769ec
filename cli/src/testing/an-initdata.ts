/** Initdata as `attest initdata` writes it. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeInitdata } from '../hardware/initdata.ts';
import { anInvocation } from './an-invocation.ts';

export const IMAGES = ['enclave-sidecar', 'executor'].map((name) => `r.example/scs-${name}@sha256:${'ab'.repeat(32)}`);

/** Returns the text for a policy with these rules, which may open the guest's logs. */
export const anInitdata = async (rules = ''): Promise<string> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-initdata-'));
  const file = join(folder.path, 'file');
  writeFileSync(file, `package agent_policy\ndefault ExecProcessRequest := false\n${rules}`);
  await writeInitdata(file, IMAGES, anInvocation({}, { required: () => file, texts: () => ['ReadStreamRequest'] }));
  return readFileSync(file, 'utf8');
};
