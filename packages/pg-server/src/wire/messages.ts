/** The messages of PostgreSQL's frontend/backend protocol, version 3.0. */
import { isUtf8 } from 'node:buffer';
import { SQLSTATE, sqlError, type Diagnostic } from './errors.ts';

export interface Message {
  readonly type: string;
  readonly body: Buffer;
}

/** A column of a result. */
export interface Field {
  readonly name: string;
  /** The table's OID and the column's number, or zeros. */
  readonly table: number;
  readonly column: number;
  /** The type's OID. */
  readonly type: number;
  readonly size: number;
  readonly modifier: number;
}

/**
 * Each value's format: 0 is text and 1 is binary. An empty list means text for all values, and a
 * single format holds for all.
 */
export type Formats = readonly number[];

/** The client's own bytes. Only PostgreSQL decodes them. */
export interface Parameters {
  readonly types: readonly number[];
  readonly formats: Formats;
  readonly values: readonly (Uint8Array | null)[];
}

export const NO_PARAMETERS: Parameters = { types: [], formats: [], values: [] };
export const HEADER_BYTES = 5;

export const int16 = (value: number): Buffer => Buffer.from([value >> 8, value]);
export const int32 = (value: number): Buffer => Buffer.from([value >> 24, value >> 16, value >> 8, value]);
export const string = (text: string): Buffer => Buffer.from(`${text.replaceAll('\0', '\uFFFD')}\0`);
export const list = <T>(items: readonly T[], encode: (item: T, index: number) => Uint8Array): Buffer =>
  Buffer.concat([int16(items.length), ...items.map(encode)]);
export const value = (bytes: Uint8Array | null): Buffer =>
  bytes ? Buffer.concat([int32(bytes.length), bytes]) : int32(-1);

export const frame = (type: string, ...parts: readonly Uint8Array[]): Buffer =>
  Buffer.concat([Buffer.from(type), int32(parts.reduce((sum, { length }) => sum + length, 4)), ...parts]);

/** Splits whole, well-formed frames. */
export const messagesIn = function* (frames: Uint8Array): Generator<Message & { readonly end: number }> {
  const bytes = Buffer.from(frames.buffer, frames.byteOffset, frames.length);
  for (let at = 0; at < bytes.length;) {
    const end = at + 1 + bytes.readInt32BE(at + 1);
    yield { type: String.fromCodePoint(bytes[at]!), body: bytes.subarray(at + HEADER_BYTES, end), end };
    at = end;
  }
};

const malformed = (): Error => sqlError('protocolViolation', 'The message does not have the form of its type.');

/** Reads the parts of one message in order. Each method throws SqlStateError. */
export class BodyReader {
  readonly #body: Buffer;
  #at = 0;

  constructor(body: Buffer) {
    this.#body = body;
  }

  bytes(count: number): Buffer {
    if (count < 0 || this.#at + count > this.#body.length) throw malformed();
    return this.#body.subarray(this.#at, (this.#at += count));
  }
  letter(): string {
    return this.bytes(1).toString('latin1');
  }
  int16(): number {
    return this.bytes(2).readInt16BE();
  }
  int32(): number {
    return this.bytes(4).readInt32BE();
  }
  string(): string {
    const bytes = this.bytes(this.#body.indexOf(0, this.#at) - this.#at);
    this.#at++;
    if (!isUtf8(bytes))
      throw sqlError('characterNotInRepertoire', 'The text is not UTF-8.', "Set the client's encoding to UTF8.");
    return bytes.toString();
  }
  value(): Buffer | null {
    const length = this.int32();
    return length === -1 ? null : this.bytes(length);
  }
  list<T>(item: () => T): T[] {
    return Array.from({ length: this.bytes(2).readUInt16BE() }, item);
  }
  end(): void {
    if (this.#at !== this.#body.length) throw malformed();
  }
}

export const rowDescription = (fields: readonly Field[], formats: Formats): Buffer =>
  frame(
    'T',
    list(fields, ({ name, table, column, type, size, modifier }, i) => {
      const format = formats[i] ?? formats[0] ?? 0;
      const numbers = [int32(table), int16(column), int32(type), int16(size), int32(modifier), int16(format)];
      return Buffer.concat([string(name), ...numbers]);
    }),
  );

export const readFields = (body: Buffer): Field[] => {
  const reader = new BodyReader(body);
  return reader.list(() => {
    const name = reader.string();
    const table = reader.int32();
    const column = reader.int16();
    const field = { name, table, column, type: reader.int32(), size: reader.int16(), modifier: reader.int32() };
    // Skip the format code.
    reader.int16();
    return field;
  });
};

export const readRow = (body: Buffer): (string | null)[] => {
  const reader = new BodyReader(body);
  return reader.list(() => reader.value()?.toString() ?? null);
};

export type Severity = 'FATAL' | 'ERROR' | 'WARNING' | 'NOTICE';

/** An ErrorResponse or a NoticeResponse. */
export const diagnosticResponse = (severity: Severity, diagnostic: Diagnostic): Buffer => {
  const { code, message, detail, hint, position } = diagnostic;
  const fields = Object.entries({ S: severity, V: severity, C: code, M: message, D: detail, H: hint, P: position });
  return frame(
    severity === 'FATAL' || severity === 'ERROR' ? 'E' : 'N',
    ...fields.flatMap(([letter, text]) => (text === undefined ? [] : string(`${letter}${text}`))),
    Buffer.alloc(1),
  );
};

export const readDiagnostic = (body: Buffer): Diagnostic & { readonly severity: string } => {
  const parts = body.toString().split('\0');
  const field = (letter: string): string | undefined => parts.find((part) => part.startsWith(letter))?.slice(1);
  return {
    severity: field('V') ?? 'ERROR',
    code: field('C') ?? SQLSTATE.internalError,
    message: field('M') ?? '',
    detail: field('D'),
    hint: field('H'),
    position: Number(field('P')) || undefined,
  };
};
