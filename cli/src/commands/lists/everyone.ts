/** The commands for keys and money, which every role needs. */
import type { ListedCommand } from '../../shell/listed-command.ts';

export const forEveryone: readonly ListedCommand[] = [
  {
    words: ['keygen'],
    summary: 'make the keys of one identity, in a folder of its own',
    load: async () => (await import('../keygen.ts')).keygen,
  },
  {
    words: ['keygen', 'secrets'],
    summary: 'print a key folder as Secret manifests',
    load: async () => (await import('../group/secrets.ts')).keygenSecrets,
  },
  {
    words: ['register'],
    summary: 'become a submitter or a producer of the group',
    load: async () => (await import('../group/joining.ts')).register,
  },
  {
    words: ['amend'],
    summary: "add or remove an actor's Kubernetes users and chips",
    load: async () => (await import('../group/amend.ts')).amend,
  },
  {
    words: ['account'],
    summary: 'show balance, escrow, debts, stakes and what can be claimed',
    load: async () => (await import('../money/account.ts')).account,
  },
  {
    words: ['deposit'],
    summary: 'move SYM from the account into its escrow, for tasks',
    load: async () => (await import('../money/escrow.ts')).deposit,
  },
  {
    words: ['fund'],
    summary: 'the same as deposit',
    load: async () => (await import('../money/escrow.ts')).fund,
  },
  {
    words: ['withdraw'],
    summary: 'ask for SYM back from escrow (AMOUNT), or collect what is ripe',
    load: async () => (await import('../money/escrow.ts')).withdraw,
  },
  {
    words: ['stake'],
    summary: 'bond SYM as master, enterprise or producer',
    load: async () => (await import('../money/stake.ts')).stake,
  },
  {
    words: ['unstake'],
    summary: 'ask for bonded SYM back (AMOUNT), or collect what is ripe',
    load: async () => (await import('../money/stake.ts')).unstake,
  },
  {
    words: ['rewards'],
    summary: 'show what can be claimed, what is owed, and the next dividends',
    load: async () => (await import('../money/rewards.ts')).rewards,
  },
  {
    words: ['claim'],
    summary: 'collect rewards, and dividends by a file of proofs',
    load: async () => (await import('../money/rewards.ts')).claim,
  },
  {
    words: ['explain', 'policy'],
    summary: 'say what may be done with the data, by which programs, since when, and who voted for it',
    load: async () => (await import('../group/explain-policy.ts')).explainPolicyCommand,
  },
  {
    words: ['rpc'],
    summary: 'answer the calls of the Python package',
    load: async () => (await import('../rpc.ts')).rpc,
  },
  {
    words: ['version'],
    summary: 'show the version of the plugin',
    load: async () => (await import('../version.ts')).version,
  },
];
