/** `approve` collects two masters' signatures on a statement, and `decide` submits it (rule G5). */
import { genesisDigest } from '@scs/protocol/governance';
import { createMasters, MastersUnavailable } from '@scs/proto';
import { parseYaml, readSeed, relayedError, ScsError } from '@scs/client/core';
import { connect, findGenesis } from '@scs/client/cluster';
import { commandToDecide, printApproval, readApproval, withApproval } from '../../governance/approval.ts';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { MASTERS_OPTIONS, masterEndpoints } from '../../masters/endpoints.ts';
import { readManifestFile } from '../../shell/manifest-file.ts';
import { GENESIS_OPTIONS, keysOf, KUBE_OPTIONS } from '../../shell/options.ts';

const readFile = async (invocation: Invocation<'file'>) => {
  const { file, yaml } = await readManifestFile(invocation);
  const { genesis } = await findGenesis(invocation, () => connect(invocation));
  return { content: parseYaml(yaml, file, 'ApprovalInvalid').value, file, genesis };
};

export const approve = defineCommand({
  usage: 'kubectl symphony masters approve -f statement.yaml --keys FOLDER > approval.json',
  about: `Signs the statement with the master's durable key and prints the file with all approvals so far; the next master runs it on that.
Statements are budget.replenish, catalogue.change, version.activate, and master.replace and replacement.withdraw, which
kubectl symphony masters replace propose and masters replace withdraw write:

  type: budget.replenish
  statement: { usage: marketing, epoch: 12 }      the epoch that is open; it takes effect at its end
  type: version.activate
  statement: { version: 2 }                       once all three masters carry it; at the end of the epoch`,
  options: {
    file: {
      short: 'f',
      value: 'FILE',
      help: 'the statement, or what masters approve printed for another master; - reads standard input',
    },
    keys: { value: 'FOLDER', help: "the master's key folder" },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const { content, file, genesis } = await readFile(invocation);
    const approval = readApproval(content, file);
    const seed = await readSeed(keysOf(invocation), 'durable.key');
    invocation.out(printApproval(withApproval(approval, genesis, seed)));
  },
});

export const decide = defineCommand({
  usage: 'kubectl symphony masters decide -f approval.json --keys FOLDER --masters A:7444,B:7444,C:7444',
  options: {
    file: {
      short: 'f',
      value: 'FILE',
      help: 'what the second masters approve printed, or group appoint-agent; - reads standard input',
    },
    ...MASTERS_OPTIONS,
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const { content, file, genesis } = await readFile(invocation);
    const command = commandToDecide(content, file, genesis);
    // Give up once two masters refuse the certificate, because no majority is left.
    const denying = new Set<number>();
    const denied = new AbortController();
    const masters = createMasters({
      ...(await masterEndpoints(invocation)),
      genesis,
      genesisDigest: genesisDigest(genesis),
      onFault: (master, code) => {
        if (code === 'PERMISSION_DENIED') denying.add(master);
        if (denying.size >= 2) denied.abort();
      },
    });
    try {
      const reply = await masters.submit(command, { signal: AbortSignal.any([invocation.signal, denied.signal]) });
      if (!reply.ok) throw relayedError(reply.code, `The masters do not take it: ${reply.message}.`);
      invocation.out(`decided at height ${reply.height}`);
    } catch (cause) {
      if (!(cause instanceof MastersUnavailable)) throw cause;
      if (denied.signal.aborted)
        throw new ScsError(
          'WrongKey',
          "The masters refuse this folder. If its certificate is revoked, give --keys the new agent's folder.",
        );
      throw new ScsError(
        'MastersUnavailable',
        'No two masters answer there. Check --masters, and that they are ready.',
      );
    } finally {
      masters.close();
    }
  },
});
