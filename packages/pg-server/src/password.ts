/** The server's password. Anybody on the machine who knows it can spend up to the caps. */
import { randomBytes } from 'node:crypto';
import { existsSync, statSync, writeFileSync, type Stats } from 'node:fs';
import { readText, ScsError } from '@scs/client/core';

const MIN_PASSWORD_LENGTH = 16;
const ROOT = 0;

export const newPassword = (): string => randomBytes(18).toString('hex');

/**
 * Says why a file is unsafe for a password, if it is. This is libpq's rule for a key file. Root may
 * let a group read its file, as Kubernetes does with a mounted Secret. `user` is the uid of this
 * process. It is undefined on Windows, which has no such file modes.
 */
export const accessProblem = (
  { uid, mode }: Pick<Stats, 'uid' | 'mode'>,
  user: number | undefined,
): string | undefined => {
  if (user === undefined) return undefined;
  if (uid !== user && uid !== ROOT) return 'belongs to another user';
  const others = mode & (uid === ROOT ? 0o037 : 0o077);
  return others === 0 ? undefined : `has the mode ${(mode & 0o777).toString(8)}, which lets other users use it`;
};

const invalid = (message: string): ScsError => new ScsError('PasswordFileInvalid', message);

/** Reads the password from a file, which it creates if it is missing. Throws ScsError. */
export const passwordIn = async (file: string): Promise<string> => {
  try {
    if (!existsSync(file)) writeFileSync(file, `${newPassword()}\n`, { mode: 0o600, flag: 'wx' });
  } catch (cause) {
    throw invalid(`${file} can't be written (${(cause as NodeJS.ErrnoException).code}).`);
  }
  const password = (await readText(file, 'password')).trim();
  const problem = accessProblem(statSync(file), process.geteuid?.());
  if (problem) throw invalid(`${file} ${problem}. Name a new file, or make this one yours and run chmod 600 on it.`);
  if (password.length >= MIN_PASSWORD_LENGTH && /^[!-~]+$/.test(password)) return password;
  throw invalid(
    `${file} must hold a password of at least ${MIN_PASSWORD_LENGTH} ASCII characters, without spaces. Delete it to get a new one.`,
  );
};
