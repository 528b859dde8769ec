/** `measure` derives a policy's allowed values from the images of a release (rule A2). */
import { UsageError } from '@scs/client/core';
import { defineCommand, outputOption } from '../../shell/command.ts';
import { INITDATA_OPTIONS } from './attest.ts';

export const measure = defineCommand({
  usage: `kubectl symphony group measure FOLDER
kubectl symphony group measure FOLDER --policy policy.rego --registry PREFIX --out initdata.toml
kubectl symphony group measure FOLDER --initdata initdata.toml`,
  about: `FOLDER is a release, such as dist. The first form prints the measurement of a simulated enclave. The others print the
host data for SEV-SNP and TDX, whose measurement does not depend on the images. It uses no network.`,
  options: {
    policy: { value: 'FILE', help: "policy of Kata's agent, from genpolicy --raw-out" },
    registry: { value: 'PREFIX', help: 'where guests pull the images, such as registry.example/scs' },
    ...INITDATA_OPTIONS,
    out: { value: 'FILE', help: 'where to write the initdata' },
    initdata: { value: 'FILE', help: "check that this initdata allows the release's images alone" },
    output: outputOption(
      'text, json, or value: HEX=COMMIT alone, for --allow of group genesis build and group propose',
    ),
  },
  arguments: 1,
  run: async (invocation) => {
    const [release] = invocation.positionals;
    if (release === undefined) throw new UsageError('Which release? Give its FOLDER, such as dist.');
    const { measureRelease } = await import('../../source/measure.ts');
    await measureRelease(release, invocation);
  },
});
