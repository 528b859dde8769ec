/** The values that an operator and a member tell each other by telephone, and that a script must give. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Finds the digest in the output of `group invite`. */
export const digestIn = (invited: string): string => {
  const [, digest] = /this digest in another way: (\w{64})/.exec(invited) ?? [];
  if (!digest) throw new Error(`there is no digest in:\n${invited}`);
  return digest;
};

/** Returns the address of an enterprise that has run `join` in `folder`. */
export const enterpriseAddress = (folder: string, name: string): string => {
  const file = join(folder, name, 'keys', `enterprise-${name}`, 'public.json');
  return (JSON.parse(readFileSync(file, 'utf8')) as { address: string }).address;
};
