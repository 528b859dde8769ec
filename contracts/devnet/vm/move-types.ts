import { addressBytes, addressText } from '../bytes.ts';

/** Parses Move types as the API writes them, such as `0x1::option::Option<u64>`. */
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
  primitives.some((parseOne) => parseOne === name);
const identifier = /^[A-Za-z_][A-Za-z0-9_]{0,127}$/;

/** Checks a module, struct or function name. The VM ends the process on an invalid one. */
export const isIdentifier = (text: string): boolean => identifier.test(text);

/** This is deeper than any of our types and far from exhausting the stack. */
export const maxTypeDepth = 8;
const maxTypeLength = 1024;

export class MoveTypeError extends Error {
  readonly code = 'InvalidMoveType';
}

const tokens = (text: string): string[] => text.match(/::|[<>,&]|[^\s<>,&:]+/g) ?? [];

/** Parses one complete type and drops a reference's `&`. Throws `MoveTypeError`. */
export const parseType = (text: string): MoveType => {
  if (text.length > maxTypeLength) throw new MoveTypeError('The type is too long');
  const tokenList = tokens(text);
  let position = 0;
  const expect = (token: string): void => {
    if (tokenList[position++] !== token) throw new MoveTypeError(`Not a Move type: ${text}`);
  };
  const parseArguments = (depth: number): MoveType[] => {
    const items: MoveType[] = [];
    if (tokenList[position] !== '<') return items;
    position += 1;
    for (;;) {
      items.push(parseOne(depth + 1));
      if (tokenList[position] === ',') position += 1;
      else break;
    }
    expect('>');
    return items;
  };
  const parseStruct = (address: string, depth: number): StructType => {
    const bytes = addressBytes(address);
    expect('::');
    const module = tokenList[position++] ?? '';
    expect('::');
    const name = tokenList[position++] ?? '';
    if (bytes === undefined || !isIdentifier(module) || !isIdentifier(name))
      throw new MoveTypeError(`Not a Move type: ${text}`);
    return { kind: 'struct', address: addressText(bytes), module, name, args: parseArguments(depth) };
  };
  const parseOne = (depth: number): MoveType => {
    if (depth > maxTypeDepth) throw new MoveTypeError('The type is nested too deep');
    while (tokenList[position] === '&' || tokenList[position] === 'mut') position += 1;
    const head = tokenList[position++] ?? '';
    if (isPrimitive(head)) return { kind: 'primitive', name: head };
    const parameter = /^T(\d{1,2})$/.exec(head)?.[1];
    if (parameter !== undefined && tokenList[position] !== '::') return { kind: 'parameter', index: Number(parameter) };
    if (head !== 'vector') return parseStruct(head, depth);
    const [of, ...more] = parseArguments(depth);
    if (of === undefined || more.length > 0) throw new MoveTypeError(`Not a Move type: ${text}`);
    return { kind: 'vector', of };
  };
  const type = parseOne(0);
  if (position !== tokenList.length) throw new MoveTypeError(`Not a Move type: ${text}`);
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
