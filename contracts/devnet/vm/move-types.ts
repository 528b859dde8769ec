/** Parses Move types as the API writes them, such as `0x1::option::Option<u64>`. */
import { addressBytes, addressText } from '../bytes.ts';

export type Primitive = (typeof primitives)[number];
export type StructType = {
  readonly kind: 'struct';
  readonly address: string;
  readonly module: string;
  readonly name: string;
  readonly args: readonly MoveType[];
};
export type MoveType =
  | { readonly kind: 'primitive'; readonly name: Primitive }
  | { readonly kind: 'vector'; readonly of: MoveType }
  | StructType
  | { readonly kind: 'parameter'; readonly index: number };

const primitives = ['bool', 'u8', 'u16', 'u32', 'u64', 'u128', 'u256', 'address', 'signer'] as const;
export const isPrimitive = (name: string | undefined): name is Primitive =>
  primitives.some((primitive) => primitive === name);
const identifier = /^[A-Za-z_][A-Za-z0-9_]{0,127}$/;

/** Checks a module, struct or function name. The VM ends the process on an invalid one. */
export const isIdentifier = (text: string): boolean => identifier.test(text);

/** This is deeper than any of our types and far from exhausting the stack. */
export const maxTypeDepth = 8;
const maxTypeLength = 1024;

export class MoveTypeError extends Error {
  readonly code = 'InvalidMoveType';
}

/** A token is `::`, one of `<>,&`, or a word. */
const tokenPattern = /::|[<>,&]|[^\s<>,&:]+/g;
/** An ABI calls its type parameters T0, T1 and so on. */
const typeParameter = /^T(\d{1,2})$/;

class Tokens {
  readonly #text: string;
  readonly #tokens: readonly string[];
  #position = 0;

  constructor(text: string) {
    this.#text = text;
    this.#tokens = text.match(tokenPattern) ?? [];
  }

  peek(): string | undefined {
    return this.#tokens[this.#position];
  }

  /** Returns an empty text after the last token. */
  next(): string {
    const token = this.peek() ?? '';
    this.#position += 1;
    return token;
  }

  expect(token: string): void {
    if (this.next() !== token) throw this.syntaxError();
  }

  syntaxError(): MoveTypeError {
    return new MoveTypeError(`Not a Move type: ${this.#text}`);
  }
}

/** Reads `<A, B>`, if it follows. */
const readTypeArguments = (tokens: Tokens, depth: number): MoveType[] => {
  if (tokens.peek() !== '<') return [];
  tokens.next();
  const types = [readType(tokens, depth + 1)];
  while (tokens.peek() === ',') {
    tokens.next();
    types.push(readType(tokens, depth + 1));
  }
  tokens.expect('>');
  return types;
};

/** Reads the `::module::Name<A, B>` that follows a struct's address. */
const readStruct = (tokens: Tokens, address: string, depth: number): StructType => {
  const bytes = addressBytes(address);
  tokens.expect('::');
  const module = tokens.next();
  tokens.expect('::');
  const name = tokens.next();
  if (bytes === undefined || !isIdentifier(module) || !isIdentifier(name)) throw tokens.syntaxError();
  return { kind: 'struct', address: addressText(bytes), module, name, args: readTypeArguments(tokens, depth) };
};

const readType = (tokens: Tokens, depth: number): MoveType => {
  if (depth > maxTypeDepth) throw new MoveTypeError('The type is nested too deep');
  while (tokens.peek() === '&' || tokens.peek() === 'mut') tokens.next();
  const head = tokens.next();
  if (isPrimitive(head)) return { kind: 'primitive', name: head };
  const index = typeParameter.exec(head)?.[1];
  if (index !== undefined && tokens.peek() !== '::') return { kind: 'parameter', index: Number(index) };
  if (head !== 'vector') return readStruct(tokens, head, depth);
  const [element, ...surplus] = readTypeArguments(tokens, depth);
  if (element === undefined || surplus.length > 0) throw tokens.syntaxError();
  return { kind: 'vector', of: element };
};

/** Parses one complete type and drops a reference's `&`. Throws `MoveTypeError`. */
export const parseType = (text: string): MoveType => {
  if (text.length > maxTypeLength) throw new MoveTypeError('The type is too long');
  const tokens = new Tokens(text);
  const type = readType(tokens, 0);
  if (tokens.peek() !== undefined) throw tokens.syntaxError();
  return type;
};

/** Formats a type as the API does. */
export const typeText = (type: MoveType): string => {
  switch (type.kind) {
    case 'primitive':
      return type.name;
    case 'vector':
      return `vector<${typeText(type.of)}>`;
    case 'parameter':
      return `T${type.index}`;
    case 'struct': {
      const args = type.args.length === 0 ? '' : `<${type.args.map(typeText).join(', ')}>`;
      return `${type.address}::${type.module}::${type.name}${args}`;
    }
  }
};

/** Replaces a type's parameters with the arguments. */
export const substitute = (type: MoveType, args: readonly MoveType[]): MoveType => {
  switch (type.kind) {
    case 'primitive':
      return type;
    case 'vector':
      return { kind: 'vector', of: substitute(type.of, args) };
    case 'struct':
      return { ...type, args: type.args.map((a) => substitute(a, args)) };
    case 'parameter': {
      const actual = args[type.index];
      if (actual === undefined) throw new MoveTypeError(`Type parameter T${type.index} has no argument`);
      return actual;
    }
  }
};
