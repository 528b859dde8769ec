/**
 * `vault resume` shows why submitters are suspended, and ends a suspension
 * (docs/design/side-channels.md, "Suspension after a failure").
 */
import { Incident } from '@scs/protocol/rules';
import { defineCommand } from '../../shell/command.ts';
import { GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { execInVault } from '../../vault/exec.ts';
import { useLines } from '../../vault/log/log-formats.ts';
import { addressOf, namesOf, ownersView, readLog } from '../../vault/log/read-log.ts';
import { eachLine, vaultName } from '../../vault/verb.ts';

export const vaultResume = defineCommand({
  usage: 'kubectl symphony vault resume NAME -n NAMESPACE [--submitter NAME]',
  about: `A Vault suspends a submitter whose Task fails or overruns while it reads records, because that can tell about a person.
Without --submitter, this shows those Tasks and changes nothing.`,
  options: {
    submitter: { value: 'NAME', help: 'serve this actor again, by name or address' },
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const { out } = invocation;
    const vault = vaultName(invocation.positionals[0]);
    const view = await ownersView(invocation, vault);
    const nameOf = namesOf(view.members);
    const resumed = addressOf(invocation.text('submitter'), view.members);
    const incidents: Incident[] = [];
    const read = eachLine((line) => incidents.push(Incident.parse(JSON.parse(line))));
    await execInVault(invocation, { vault, args: ['resume', `--submitter=${resumed ?? ''}`], read });
    if (incidents.length === 0)
      return out(`Vault ${vault} has not suspended ${resumed ? nameOf(resumed) : 'anybody'}.`);
    if (resumed) return out(`Vault ${vault} serves ${nameOf(resumed)} again.`);
    for (const [submitter, ofSubmitter] of Map.groupBy(incidents, (incident) => incident.submitter)) {
      out(`${nameOf(submitter)} is suspended for these Tasks:\n`);
      for (const task of new Set(ofSubmitter.map((incident) => incident.task)))
        await readLog(invocation, vault, view, { task }, (use) =>
          out(`${useLines(use, view.policy, true).join('\n')}\n`),
        );
      const vaultArguments = `${vault} -n ${view.namespace} --submitter ${submitter}`;
      out(`See whether its Tasks single out a person:\n  kubectl symphony vault log ${vaultArguments}`);
      out(`If none does, end the suspension:\n  kubectl symphony vault resume ${vaultArguments}`);
    }
  },
});
