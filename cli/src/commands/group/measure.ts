/** `measure` derives a policy's allowed values from the images of a release (rule A2). */
import { UsageError } from '@scs/client/core';
import type { CliCommand } from '../../shell/command.ts';
import { REGISTRY_HELP } from './attest.ts';

export const measure: CliCommand = {
  help: `kubectl symphony measure FOLDER
kubectl symphony measure FOLDER --policy policy.rego --registry PREFIX --out initdata.toml
kubectl symphony measure FOLDER --initdata initdata.toml

FOLDER is a release, such as dist. The first form prints the measurement of a simulated enclave. The others print the
host data for SEV-SNP and TDX, whose measurement does not depend on the images. It uses no network.

  --policy FILE         policy of Kata's agent, from genpolicy --raw-out
  --registry PREFIX     where guests pull the images, such as registry.example/scs
${REGISTRY_HELP}
  --out FILE            where to write the initdata
  --initdata FILE       check that this initdata allows the release's images alone
  -o, --output FORMAT   text, json, or value: HEX=COMMIT alone, for --allow of genesis build and propose`,
  arguments: 1,
  run: async (invocation) => {
    const [release] = invocation.positionals;
    if (release === undefined) throw new UsageError('Which release? Give its FOLDER, such as dist.');
    const { measureRelease } = await import('../../source/measure.ts');
    await measureRelease(release, invocation);
  },
};
