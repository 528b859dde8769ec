/**
 * Caches the conversion between commands and their canonical bytes. Both are immutable, and a
 * master needs each many times before a command is in a block.
 */
import { digest } from '@scs/protocol/core';
import { decodeCommand, encodeCommand, type Command } from '@scs/protocol/log';

const bytesByCommand = new WeakMap<Command, Uint8Array>();
const commandByBytes = new WeakMap<Uint8Array, Command>();
const idByBytes = new WeakMap<Uint8Array, string>();

const remember = (command: Command, bytes: Uint8Array): void => {
  bytesByCommand.set(command, bytes);
  commandByBytes.set(bytes, command);
};

/** Throws RangeError if the command has no canonical form. */
export const bytesOfCommand = (command: Command): Uint8Array => {
  const known = bytesByCommand.get(command);
  if (known) return known;
  const bytes = encodeCommand(command);
  remember(command, bytes);
  return bytes;
};
/** Decodes untrusted bytes. Throws the errors of `decodeCommand`. */
export const commandOfBytes = (bytes: Uint8Array): Command => {
  const known = commandByBytes.get(bytes);
  if (known) return known;
  const command = decodeCommand(bytes);
  remember(command, bytes);
  return command;
};

/** Returns a command's id without decoding it, so that a duplicate costs only a hash. */
export const idOfBytes = (bytes: Uint8Array): string => {
  const id = idByBytes.get(bytes) ?? digest('command', bytes);
  idByBytes.set(bytes, id);
  return id;
};
export const commandId = (command: Command): string => idOfBytes(bytesOfCommand(command));
