/** Formats proposals for the terminal. */
import { stringify } from 'yaml';
import { encodeCanonical, equalBytes } from '@scs/protocol/core';
import { blobDigest } from '@scs/protocol/task';
import { readProposal, type Proposal } from '@scs/protocol/governance';
import { parseTableFile, tableFileText } from '@scs/client/tables';
import { alignColumns } from '@scs/runtime';
import type { ProposalObject } from './objects.ts';

/** Returns the object's proposal, or a text that says why it is invalid. */
export const proposalIn = ({ metadata: { name }, spec }: ProposalObject): Proposal | string =>
  readProposal({ ...spec, name });
export const proposalDigest = (proposal: Proposal): string => blobDigest(encodeCanonical(proposal));

/**
 * Replaces control characters. Any proposer controls this text, and it is printed on a master's
 * terminal.
 */
const printable = (text: string): string => text.replaceAll(/[\p{Cc}\p{Cf}]/gu, '?');

const LABEL_WIDTH = 10;

/** Indents the lines, and puts `name` before the first. A field without lines is not shown. */
const field = (name: string, lines: readonly string[]): readonly string[] =>
  lines.map((line, i) => {
    const label = i === 0 ? name : '';
    return label.padEnd(LABEL_WIDTH) + printable(line);
  });

/** Lists the masters who voted yes, or no. */
const votersText = ({ status }: ProposalObject, approve: boolean): string =>
  status?.votes.flatMap((vote) => (vote.approve === approve ? [vote.master] : [])).join(',') || '-';

/** Until a master has seen a proposal, it has only the default status, of generation 0. */
const stateOf = ({ status }: ProposalObject): string =>
  status && status.observedGeneration !== 0 ? status.state : '-';

export const proposalTable = (objects: readonly ProposalObject[]): readonly string[] =>
  alignColumns([
    ['NAME', 'KIND', 'STATE', 'YES FROM', 'NO FROM', 'REASON'],
    ...objects.map((object) =>
      [
        object.metadata.name,
        object.spec.change.kind,
        stateOf(object),
        votersText(object, true),
        votersText(object, false),
        object.spec.reason,
      ].map(printable),
    ),
  ]);

/** Tables are shown as their file, provided that it reads back as exactly what is voted on. */
const changeText = (object: ProposalObject): string => {
  const proposal = proposalIn(object);
  if (typeof proposal !== 'string' && proposal.change.kind === 'catalogue') {
    const { changes, closeEpoch } = proposal.change;
    const text = tableFileText(changes.flatMap((change) => (change.kind === 'setTable' ? [change.table] : [])));
    if (equalBytes(encodeCanonical(parseTableFile(text).changes), encodeCanonical(changes)))
      return closeEpoch ? `${text}# It also closes the epoch.` : text;
  }
  return stringify(object.spec.change, { lineWidth: 0 });
};

const voteLines = (status: ProposalObject['status']): readonly string[] => {
  if (!status) return [];
  const counted = status.votes.map(
    ({ master, key, approve, time }) => `master ${master} (key ${key.slice(0, 8)}): ${approve ? 'yes' : 'no'}, ${time}`,
  );
  const uncounted = status.uncounted.map(({ key, message }) => `key ${key.slice(0, 8)} is not counted: ${message}`);
  return [...counted, ...uncounted];
};

/** Returns the command that votes for exactly this text, unless the proposal is invalid. */
const voteCommand = (object: ProposalObject): readonly string[] => {
  const proposal = proposalIn(object);
  if (typeof proposal === 'string') return [];
  return [`kubectl symphony group vote ${object.metadata.name} yes --keys FOLDER --digest ${proposalDigest(proposal)}`];
};

export const proposalLines = (object: ProposalObject): readonly string[] => {
  const { metadata, spec } = object;
  const isStatusCurrent = object.status?.observedGeneration === metadata.generation;
  const status = isStatusCurrent ? object.status : undefined;
  return [
    ...field('proposal', [metadata.name]),
    ...field('reason', [spec.reason]),
    ...field('text', changeText(object).trimEnd().split('\n')),
    ...field('changes', status?.difference ?? []),
    ...field('votes', voteLines(status)),
    ...field('state', [status ? `${status.state}: ${status.message}` : 'the masters have not looked at it yet']),
    ...field('to vote', status?.state === 'open' ? voteCommand(object) : []),
  ];
};
