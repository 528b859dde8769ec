/** `challenge` signs an objection to a verified result, submits it, and follows its review. */
import { taskName } from '@scs/client/cluster';
import { printYaml } from '@scs/client/core';
import { submitChallenge } from '../../challenge/objects.ts';
import { defineCommand, type Options } from '../../shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { signChallenge } from '../../challenge/sign.ts';

const OPTIONS = {
  reason: { value: 'TEXT', help: 'why you doubt the result; all members can read it' },
  keys: { value: 'FOLDER', help: 'the key folder of a submitter or an enterprise (or $SCS_KEYS)' },
  target: { value: 'TARGET', help: 'result (default), slice, round or aggregation' },
  vault: { value: 'NS/NAME', help: 'the Vault of the slice' },
  round: { value: 'N', help: 'the round of a training (default: the last)' },
  disclose: { help: 'if the proof of the sum fails, let the masters read this one result' },
  'max-bond': { value: 'SYM', help: 'bond no more than this' },
  name: { value: 'NAME', help: "name of the Challenge (default: made from the task's)" },
  'no-wait': { help: 'return once the challenge is open' },
  'dry-run': { help: 'print the signed manifest for kubectl create, and send nothing' },
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;

export const challenge = defineCommand({
  usage: 'kubectl symphony challenge task/NAME --reason TEXT --keys FOLDER [--target TARGET]',
  about: `Has the work of a task reviewed, and prints each step. If the task still runs, it waits for the
result. The bond comes out of your escrow, and is by default the task's charge. If the challenge is
confirmed, you get it back with a share of the penalty. If it is unfounded, you lose it.`,
  options: OPTIONS,
  arguments: 1,
  run: async (invocation) => {
    const name = taskName(invocation.positionals[0]);
    const { text, required, flag } = invocation;
    const signed = await signChallenge(invocation, name, {
      reason: required('reason'),
      target: text('target'),
      vault: text('vault'),
      round: text('round'),
      maxBond: text('max-bond'),
      name: text('name'),
      disclose: flag('disclose'),
    });
    if (flag('dry-run'))
      invocation.out(printYaml(signed, { defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'PLAIN', lineWidth: 0 }));
    else await submitChallenge(invocation, signed, !flag('no-wait'));
  },
});
