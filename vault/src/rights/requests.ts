/** Routes, reads and validates the HTTP requests of the subject rights service (rule C4). */
import type http from 'node:http';
import * as z from 'zod';
import { readAtMost } from '@scs/runtime';
import { operations, type Operation, type OperationName } from '../rights-api/operations.ts';
import { RequestRefused } from '../rights-api/problem.ts';
import { Picture } from '../rights-api/receipts-api.ts';
import type { ParsedRequest } from './answers.ts';
import { digestOf } from './authentication/signed-request.ts';

const MAX_BODY_BYTES = 4_096;
const MAX_TARGET_LENGTH = 2_048;
const MAX_ISSUE_LENGTH = 200;
/** A slash, and then printable ASCII without spaces. */
const VALID_TARGET = /^\/[!-~]*$/;

/** Splits a request's target, such as `/v1/export?format=csv`, at its first question mark. */
export const splitTarget = (target: string): { readonly path: string; readonly search: string } => {
  const at = target.indexOf('?');
  return at < 0 ? { path: target, search: '' } : { path: target.slice(0, at), search: target.slice(at + 1) };
};

export const assertValidTarget = (target: string): void => {
  if (target.length > MAX_TARGET_LENGTH || !VALID_TARGET.test(target)) throw new RequestRefused('RequestInvalid');
};

/** Turns a path such as `/v1/keys/{publicKey}` into a pattern that captures the parameter. */
const patternOf = (path: string): RegExp => {
  const source = path.replace(/\{\w+\}$/, '([A-Za-z0-9]{1,64})');
  return new RegExp(`^${source}$`);
};

const routes = (Object.entries(operations) as [OperationName, Operation][]).map(([name, operation]) => ({
  name,
  operation,
  pattern: patternOf(operation.path),
}));

export interface Route {
  readonly name: OperationName;
  readonly operation: Operation;
  readonly parameter: string | undefined;
}

/** Finds the operation for a method and a path. Throws RequestRefused. */
export const routeOf = (method: string, path: string): Route => {
  const atPath = routes.flatMap(({ pattern, ...route }) => {
    const match = pattern.exec(path);
    return match ? [{ ...route, parameter: match[1] }] : [];
  });
  const found = atPath.find(({ operation }) => operation.method === method);
  if (!found) throw new RequestRefused(atPath.length > 0 ? 'MethodNotAllowed' : 'NotFound');
  return found;
};

export const readBody = async (request: http.IncomingMessage, maxBytes = MAX_BODY_BYTES): Promise<Uint8Array> =>
  Uint8Array.from(await readAtMost(request, maxBytes, () => new RequestRefused('BodyTooLarge')));

/** Reads the body of a caller who was authenticated by the headers. Throws RequestRefused. */
export const readLargeBody = async (request: http.IncomingMessage, maxBytes: number): Promise<Uint8Array> => {
  const { headers } = request;
  if (Number(headers['content-length']) > maxBytes)
    throw new RequestRefused('BodyTooLarge', `It has more than ${maxBytes / 1024 ** 2} MiB.`);
  const body = await readBody(request, maxBytes);
  if (headers['signature'] !== undefined && headers['content-digest'] !== digestOf(body))
    throw new RequestRefused('Unauthenticated');
  return body;
};

/** Parses a body by the operation's schema. Throws RequestRefused, SyntaxError and ZodError. */
const parseBody = (schema: z.ZodType | undefined, type: string | undefined, bytes: Uint8Array): unknown => {
  if (!schema) {
    if (bytes.length > 0) throw new RequestRefused('RequestInvalid');
    return undefined;
  }
  if (schema === Picture) return bytes;
  if (!/^application\/json(;|$)/i.test(type ?? '')) throw new RequestRefused('MediaTypeUnsupported');
  return schema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
};

const NO_QUERY = z.strictObject({});
/** A parameter given twice is a mistake, not a list. */
const parseQuery = (search: URLSearchParams): Record<string, string> => {
  const query = Object.fromEntries(search);
  if (Object.keys(query).length !== search.size) throw new RequestRefused('RequestInvalid');
  return query;
};

/** Only an operation with a large body names the field that is wrong. */
const schemaRefusal = (operation: Operation, error: z.ZodError): RequestRefused => {
  const [issue] = error.issues;
  if (!operation.large || !issue) return new RequestRefused('RequestInvalid');
  const field = issue.path.join('.') || 'The request';
  return new RequestRefused('RequestInvalid', `${field}: ${issue.message.slice(0, MAX_ISSUE_LENGTH)}.`);
};

/** Validates the path's parameter, the query and the body. Throws RequestRefused. */
export const parseRequest = (
  { operation, parameter }: Route,
  search: string,
  contentType: string | undefined,
  body: Uint8Array,
): ParsedRequest => {
  try {
    return {
      parameter: operation.parameter?.parse(parameter),
      query: (operation.query ?? NO_QUERY).parse(parseQuery(new URLSearchParams(search))),
      body: parseBody(operation.body, contentType, body),
    };
  } catch (error) {
    if (error instanceof z.ZodError) throw schemaRefusal(operation, error);
    if (error instanceof SyntaxError) throw new RequestRefused('RequestInvalid');
    throw error;
  }
};
