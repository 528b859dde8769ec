/** Words for the protocol's codes and states. The page compiles this file too, so it imports no code. */

const NOT_ASKABLE = 'This cannot be asked';
const PROBLEM_TITLES: Readonly<Record<string, string>> = {
  ClusterUnreachable: 'The cluster does not answer',
  KubeconfigMissing: 'No cluster is named',
  QuorumUnreachable: 'Too few Vaults can answer',
  ChoiceFitsNoVault: 'These Vaults cannot be asked',
  BudgetExhausted: 'Too little budget is left',
  SpecInvalid: NOT_ASKABLE,
  GranularityExceeded: NOT_ASKABLE,
  FeeAboveMaximum: 'The price is above your limit',
  NotInstalled: 'SCS is not in this cluster',
  CertificateExpired: 'A certificate has expired',
  SignedOut: 'The cluster does not know you',
  Forbidden: 'You lack a right',
  ResultKeyElsewhere: 'The key to this result is elsewhere',
  KeysMissing: 'This console has no keys',
  ChainUnreachable: 'The chain does not answer',
  ChainUrlMissing: 'No chain is named',
  ConsoleAway: 'The plugin does not answer',
  TokenRefused: 'This page needs its link',
  RequestInvalid: 'An entry is not valid',
  Usage: 'A setting is not valid',
  DecisionStale: 'Your decision was not applied',
  FilterUnknown: 'The filter names an unknown column',
  AlreadyExists: 'The name is taken',
  ManifestInvalid: 'The question is not complete',
  PredicateInvalid: NOT_ASKABLE,
  UnknownDomain: 'There is no such table',
  UnknownAttribute: 'There is no such column',
  UnknownBucket: 'There is no such value',
  UsageNotOffered: 'No Vault allows this purpose',
  ActorNotPermitted: 'The Vaults do not allow this submitter',
  VaultRefused: 'The Vaults turned it down',
  EscrowInsufficient: 'The balance is too low',
  DeadlineExceeded: 'It took too long',
  Cancelled: 'It was cancelled',
};
/** Returns undefined for a rare code, whose message must speak for itself. */
export const titleOfProblem = (code = ''): string | undefined =>
  code.startsWith('Sql') ? NOT_ASKABLE : PROBLEM_TITLES[code];

const TASK_STATES: Readonly<Record<string, string>> = {
  resolving: 'asking the Vaults',
  dispatched: 'running',
  verifying: 'being checked',
  awaiting_settlement: 'awaiting settlement',
  timed_out: 'timed out',
};
export const stateText = (state: string): string => TASK_STATES[state] ?? state;

const REWORDINGS: readonly (readonly [masters: RegExp, plain: string])[] = [
  [/^The spec is not valid/, 'The question is not valid'],
  [/^The predicate/, 'The condition'],
  [/^Attribute (\S+) has no bucket/, 'Column $1 has no value'],
  [/(spec\.)?maxFee/g, 'the highest fee'],
  [/spec\.usage/, 'the purpose'],
  [/, the quorum is (\d+)/, ', and $1 must answer'],
  // Each Vault's own line of the timeline has this code in its advice.
  [/(?<=^Vaults refused: .*) \([A-Z]\w+: /g, ' ('],
];
/** Rewords the masters' reason for ending a Task, and keeps its names and figures. */
export const rejectionText = (message: string): string =>
  REWORDINGS.reduce((text, [masters, plain]) => text.replace(masters, plain), message);
