/** The options of `study`. */
import { MAPPING_OPTIONS } from '../import/mapping.ts';
import { outputOption, type Options } from '../shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../shell/options.ts';
import { TASK_OPTIONS } from '../sql/options.ts';
import { TRY_OPTIONS } from '../try/options.ts';
import { NOTES_OPTION } from '../sql/notes-option.ts';

export const STUDY_OPTIONS = {
  file: { short: 'f', value: 'FILE', help: 'the study; - reads standard input' },
  explain: { help: "spend nothing: show each step's budget and expected precision, and what would stop it" },
  out: { value: 'FOLDER', help: 'write the report, its tables and figures, and the proofs there' },
  output: outputOption('text or json'),
  ...NOTES_OPTION,
  data: { value: 'PATH', help: 'rehearse on files of this machine, beside the truth; one Vault, repeatable' },
  policy: { value: 'POLICY', help: 'with --data: study (default), production, or a file, as for try' },
  runs: { value: 'N', help: 'with --data: rehearse N times, and count how often each effect keeps its conclusion' },
  subject: TRY_OPTIONS.subject,
  identifier: TRY_OPTIONS.identifier,
  catalogue: TRY_OPTIONS.catalogue,
  ...MAPPING_OPTIONS,
  keys: TASK_OPTIONS.keys,
  'old-keys': { value: 'FOLDER', help: 'an earlier key of yours, to open the steps that it paid for; repeatable' },
  'max-fee': TASK_OPTIONS['max-fee'],
  'chain-url': { value: 'URL', help: 'Aptos fullnode REST API (or $SCS_CHAIN_URL), to check the escrow before paying' },
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
