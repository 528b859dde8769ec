/** `group policy` shows a policy version in plain words or as parameters (rule G1). */
import { explainPolicy, parameters, printedValue } from '@scs/protocol/governance';
import { UsageError } from '@scs/client/core';
import { certifiedPolicy, connect, findGenesis } from '@scs/client/cluster';
import { costOfLies } from '../../governance/cost-of-lies.ts';
import { defineCommand, outputOption } from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';

const ABOUT_MONEY = /^(fees|economy|settlement|challenges?)\./;

export const groupPolicy = defineCommand({
  usage: 'kubectl symphony group policy [VERSION] [--parameters]',
  about: `Explains the policy in force, or that version of it, as two masters have certified it. For the policy in force, it
also says what a person can have lost so far. Outside a pilot, it ends with what a proven lie costs each role.`,
  options: {
    parameters: { help: 'list every parameter with its value, as group propose --set takes them' },
    output: outputOption('text or json'),
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const { out, positionals } = invocation;
    const format = formatOf(invocation, ['text', 'json']);
    const wanted = positionals[0]?.replace(/^v/, '');
    if (wanted !== undefined && !/^[1-9]\d{0,8}$/.test(wanted))
      throw new UsageError('A version of the policy is a number, such as 2.');
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const record = await certifiedPolicy(invocation, genesis, wanted === undefined ? undefined : Number(wanted));
    const lies = costOfLies(record.policy, genesis);
    const now = wanted === undefined ? invocation.now().getTime() : undefined;
    const sections = [...explainPolicy(record, genesis, now), ...lies.sections];
    const shown = parameters().filter(({ name }) => genesis.chain || !ABOUT_MONEY.test(name));
    const values = shown.map((parameter) => [parameter.name, printedValue(record.policy, parameter)] as const);
    if (format === 'json')
      out(
        JSON.stringify({ version: record.policy.version, sections, parameters: Object.fromEntries(values) }, null, 2),
      );
    else if (invocation.flag('parameters')) out(values.map((pair) => pair.join('=')).join('\n'));
    else out(sections.map(({ heading, sentences }) => [heading, ...sentences].join('\n  ')).join('\n\n'));
    for (const warning of lies.warnings) invocation.err(warning);
  },
});
