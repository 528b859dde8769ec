/** Shows a problem, the features that still work, and the matching runbook. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ApiProblem } from '../src/api.ts';

const WITHOUT_CLUSTER = 'Submitted tasks are not lost. With --genesis you can still see what a question would cost.';
const WITHOUT_CHAIN =
  'Asking, watching and results still work, and so does each check of a proof but the one on the chain.';
export const NOT_LOADED = 'This part of the page did not arrive. Reload the page.';
const KNOWN_PROBLEMS: Readonly<Record<string, readonly [title: string, stillWorks?: string]>> = {
  ClusterUnreachable: ['The cluster does not answer', `The console keeps trying. ${WITHOUT_CLUSTER}`],
  KubeconfigMissing: ['No cluster is named', WITHOUT_CLUSTER],
  QuorumUnreachable: ['Too few Vaults can answer'],
  ChoiceFitsNoVault: ['These Vaults cannot be asked'],
  BudgetExhausted: ['Too little budget is left'],
  SpecInvalid: ['This cannot be asked'],
  GranularityExceeded: ['This cannot be asked'],
  FeeAboveMaximum: ['The price is above your limit'],
  NotInstalled: ['SCS is not in this cluster'],
  CertificateExpired: ['A certificate has expired', `The console takes up a renewed one by itself. ${WITHOUT_CLUSTER}`],
  SignedOut: ['The cluster does not know you', WITHOUT_CLUSTER],
  Forbidden: ['You lack a right', 'Whatever your rights allow still works.'],
  ResultKeyElsewhere: ['The key to this result is elsewhere', 'The timeline and the proof need no key.'],
  KeysMissing: ['This console has no keys', 'You can still estimate questions, watch tasks and check proofs.'],
  ChainUnreachable: ['The chain does not answer', WITHOUT_CHAIN],
  ChainUrlMissing: ['No chain is named', WITHOUT_CHAIN],
  ConsoleAway: ['The plugin does not answer', 'Submitted tasks go on. This page shows what it saw last.'],
  TokenRefused: ['This page needs its link'],
  RequestInvalid: ['An entry is not valid'],
  Usage: ['A setting is not valid'],
  DecisionStale: ['Your decision was not applied'],
  FilterUnknown: ['The filter names an unknown column'],
  AlreadyExists: ['The name is taken'],
  ManifestInvalid: ['The question is not complete'],
};
/** These messages say all, so a runbook would add only their code. */
const SELF_EXPLAINING = ['DecisionStale', 'FilterUnknown', 'RequestInvalid'];
/** Turns a code such as `NoResult` into "No result". */
export const titleOf = (code: string): string => code.replace(/\B[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

export const ProblemNotice = ({ problem }: { readonly problem: ApiProblem | undefined }): ComponentChildren => {
  if (!problem) return null;
  const [title, stillWorks] = KNOWN_PROBLEMS[problem.code] ?? [
    problem.code.startsWith('Sql') ? 'This cannot be asked' : titleOf(problem.code),
  ];
  return (
    <div class="trouble" role="alert">
      <strong>{title}</strong>
      <p>{problem.message}</p>
      {stillWorks && <p class="quiet">{stillWorks}</p>}
      {!SELF_EXPLAINING.includes(problem.code) && (
        <Runbook reason={problem.code === 'ChainUnreachable' ? 'ChainAway' : problem.code} />
      )}
    </div>
  );
};

const runbooks = fetch('/runbooks.json')
  .then(async (response) => new Map((await response.json()) as [string, string][]))
  .catch(() => undefined);

/** An indented block, a table or a code fence. */
const PREFORMATTED = /^( {4}|\||```)/;
/** Captures the text of `[text](target)`. */
const LINK = /\[([^\]]+)\]\([^)]+\)/g;
const CODE_OR_BOLD = /(`[^`]+`|\*\*[^*]+\*\*)/;
/** An empty line, or the line break before an item of a list. */
const BLOCK_BREAK = /\n\n|\n(?=- |\d\. )/;

const codeOrBold = (piece: string): ComponentChildren =>
  piece.startsWith('`') ? <code>{piece.slice(1, -1)}</code> : <b>{piece.slice(2, -2)}</b>;

/** Renders the subset of Markdown that the runbooks use. */
const Block = ({ text }: { readonly text: string }): ComponentChildren => {
  if (PREFORMATTED.test(text)) return <pre>{text}</pre>;
  // Splitting keeps the captured separators, so each odd piece is code or bold.
  const pieces = text.replace(LINK, '$1').split(CODE_OR_BOLD);
  return <p>{pieces.map((piece, i) => (i % 2 === 1 ? codeOrBold(piece) : piece))}</p>;
};

export const Runbook = ({ reason = '' }: { readonly reason: string | undefined }): ComponentChildren => {
  const [text, setText] = useState<string>();
  useEffect(() => void runbooks.then((byReason) => setText(byReason?.get(reason))), [reason]);
  return text === undefined ? null : (
    <details class="runbook">
      <summary>Runbook: {reason}</summary>
      {text.split(BLOCK_BREAK).map((block) => (
        <Block text={block} />
      ))}
    </details>
  );
};
