/** Splits a client's text into statements, and tells what each one is. */
import type { A_Const, FetchStmt, Node, TransactionStmt, VariableSetStmt } from 'libpg-query';
import { as, walk } from '@scs/client/syntax-tree';
import { PostgresError, type Postgres } from '@scs/client/postgres';
import { SQLSTATE, SqlStateError } from '../wire/errors.ts';
import type { Command, Statement } from './calls.ts';

/** Bits of a cursor's options, from PostgreSQL's parsenodes.h. */
const CURSOR = { binary: 0x1, hold: 0x20 };
/** FETCH ALL has the largest number that the parser can hold. */
const ALL_ROWS = 2 ** 31 - 1;

const refused = (state: keyof typeof SQLSTATE, message: string): Command => ({ kind: 'refused', state, message });
const unsupported = (message: string): Command => refused('featureNotSupported', message);
const READ_ONLY = refused(
  'readOnlySqlTransaction',
  'This server only reads. It takes SELECT, EXPLAIN, COPY TO STDOUT, cursors, SET and SHOW.',
);

const constantText = ({ sval, ival, fval }: A_Const = {}): string =>
  sval ? (sval.sval ?? '') : (fval?.fval ?? String(ival?.ival ?? 0));

const setCommand = ({ kind, name, args = [], is_local: isLocal = false }: VariableSetStmt): Command => {
  if (kind === 'VAR_SET_MULTI' || kind === 'VAR_SET_CURRENT' || /^transaction_/i.test(name ?? ''))
    return { kind: 'ignored', tag: 'SET' };
  if (kind !== 'VAR_SET_VALUE')
    return { kind: 'reset', name: name?.toLowerCase(), isLocal, tag: kind === 'VAR_SET_DEFAULT' ? 'SET' : 'RESET' };
  const value = args.map((argument) => constantText(as('A_Const', argument))).join(', ');
  return { kind: 'set', name: name!.toLowerCase(), value, isLocal };
};

const transactionCommand = ({ kind, chain, savepoint_name: name = '' }: TransactionStmt): Command => {
  if (chain) return unsupported('Leave out AND CHAIN, and send BEGIN next.');
  const commands: Readonly<Record<string, Command>> = {
    TRANS_STMT_BEGIN: { kind: 'begin' },
    TRANS_STMT_START: { kind: 'begin' },
    TRANS_STMT_COMMIT: { kind: 'commit' },
    TRANS_STMT_ROLLBACK: { kind: 'rollback' },
    TRANS_STMT_SAVEPOINT: { kind: 'savepoint', name },
    TRANS_STMT_RELEASE: { kind: 'release', name },
    TRANS_STMT_ROLLBACK_TO: { kind: 'rollbackTo', name },
  };
  return commands[kind!] ?? READ_ONLY;
};

const fetchCommand = ({ direction, howMany = 0n, portalname, ismove }: FetchStmt): Command =>
  direction === 'FETCH_FORWARD' && Number(howMany) > 0
    ? { kind: ismove ? 'move' : 'fetch', name: portalname!, count: Math.min(Number(howMany), ALL_ROWS) }
    : unsupported('A cursor only moves forward here.');

/** Accepts a query unless it holds another kind of statement, SELECT INTO or a row lock. */
const queryCommand = (node: Node): Command => {
  const keys = new Set(walk(node).flatMap((part) => Object.keys(part)));
  const isOtherStatement = (key: string): boolean => /^(?!Select|Explain|Copy|DeclareCursor)\w+Stmt$/.test(key);
  return [...keys].some(isOtherStatement) || keys.has('intoClause') || keys.has('lockingClause')
    ? READ_ONLY
    : { kind: 'query' };
};

const commandOf = (node: Node, postgres: Postgres): Command => {
  if ('VariableShowStmt' in node) return { kind: 'query' };
  if ('VariableSetStmt' in node) return setCommand(node.VariableSetStmt);
  if ('TransactionStmt' in node) return transactionCommand(node.TransactionStmt);
  if ('FetchStmt' in node) return fetchCommand(node.FetchStmt);
  if ('ClosePortalStmt' in node) return { kind: 'close', name: node.ClosePortalStmt.portalname };
  if ('DeallocateStmt' in node) return { kind: 'deallocate', name: node.DeallocateStmt.name };
  if ('UnlistenStmt' in node) return { kind: 'ignored', tag: 'UNLISTEN' };
  if ('DiscardStmt' in node)
    return node.DiscardStmt.target === 'DISCARD_ALL' ? { kind: 'discardAll' } : { kind: 'ignored', tag: 'DISCARD' };
  if ('PrepareStmt' in node || 'ExecuteStmt' in node)
    return unsupported("PREPARE and EXECUTE are not offered as statements. Use your driver's parameters.");
  if ('CopyStmt' in node && (node.CopyStmt.is_from || node.CopyStmt.filename !== undefined)) return READ_ONLY;
  // COPY reads a table without a plan, and so would show it as empty.
  if (as('CopyStmt', node)?.relation)
    return refused('insufficientPrivilege', "A table's rows are private. Write COPY (SELECT ...) TO STDOUT.");
  const command = queryCommand(node);
  if (command.kind !== 'query' || !('DeclareCursorStmt' in node)) return command;
  const { portalname, query, options = 0 } = node.DeclareCursorStmt;
  const isHeld = (options & CURSOR.hold) > 0;
  const isBinary = (options & CURSOR.binary) > 0;
  return { kind: 'declare', name: portalname!, query: postgres.deparse(query!), isHeld, isBinary };
};

/** Throws SqlStateError if the syntax is wrong. */
export const splitStatements = (text: string, postgres: Postgres): Statement[] => {
  try {
    const bytes = Buffer.from(text);
    // The parser gives locations in bytes, whereas `offset` counts characters.
    let countedBytes = 0;
    let offset = 0;
    return (text.trim() === '' ? [] : postgres.parse(text)).map(({ stmt, stmt_location: start = 0, stmt_len }) => {
      offset += Array.from(bytes.toString('utf8', countedBytes, start)).length;
      countedBytes = start;
      const statementText = bytes.toString('utf8', start, stmt_len ? start + stmt_len : bytes.length);
      return { text: statementText, offset, command: commandOf(stmt!, postgres) };
    });
  } catch (error) {
    // The parser gives no position where it has run out of stack or memory, and is unsafe then.
    if (!(error instanceof PostgresError) || error.position === undefined) throw error;
    throw new SqlStateError({ code: SQLSTATE.syntaxError, message: error.message, position: error.position + 1 });
  }
};
