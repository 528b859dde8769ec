/** `group keygen` makes all keys that one operator brings to a founding (rule G7). */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readPublicFile, readText, ScsError, UsageError, type PublicFile } from '@scs/client/core';
import { SEATS } from '../../founding/group-file.ts';
import { GroupFolder, writePrivate } from '../../founding/group-folder.ts';
import { PUBLISHER_SEAT, seatFileName, SHARED_FOLDER } from '../../founding/shared-keys.ts';
import { masterKeys, singleKey } from '../../keys/generate.ts';
import { seatFileText } from '../../keys/seat-file.ts';
import { defineCommand } from '../../shell/command.ts';

const ensureSeatKeys = async (folder: GroupFolder, seat: string, now: Date): Promise<PublicFile[]> => {
  const wanted = [
    await masterKeys(Number(seat), now),
    singleKey('recovery', seat),
    ...(seat === PUBLISHER_SEAT ? [singleKey('publisher'), singleKey('simulated-root')] : []),
  ];
  const stored = [];
  for (const keys of wanted) stored.push(await readPublicFile(await folder.ensureKeys(keys)));
  return stored;
};

export const groupKeygen = defineCommand({
  usage: 'kubectl symphony group keygen NAME --seat SEAT',
  about: `Makes one operator's keys in the folder NAME, which is the group's name. Their public parts go into public/seat-SEAT.json,
the only file to hand on. Each seat gets a master's key and a recovery key. Seat ${PUBLISHER_SEAT} also gets the key that publishes the
contracts, and the root of simulated enclaves. A second run keeps the keys. See docs/operate/seats.md.`,
  options: {
    seat: { value: 'SEAT', help: "your master's seat: 0, 1 or 2" },
    public: {
      value: 'FOLDER',
      default: SHARED_FOLDER,
      help: 'where the public file goes (default: public). "group new" reads public beside the group\'s file',
    },
  },
  arguments: 1,
  run: async ({ positionals: [name], required, now, out }) => {
    const seat = required('seat');
    if (!name) throw new UsageError("Give the group's name, as in: kubectl symphony group keygen partners --seat 0");
    if (!SEATS.includes(seat)) throw new UsageError('--seat takes 0, 1 or 2.');
    const folder = new GroupFolder(name);
    const text = seatFileText(await ensureSeatKeys(folder, seat, now()));
    const file = join(required('public'), seatFileName(seat));
    if (existsSync(file) && (await readText(file, "a seat's file")) !== text) {
      await folder.discardNewKeys();
      throw new ScsError(
        'WrongKey',
        `${file} has keys that are not in ${folder.at('keys')}. If another operator has seat ${seat}, choose another. Otherwise delete that file, and run this again.`,
      );
    }
    await writePrivate(file, text);
    out(`Your keys are in ${folder.at('keys')}. Move ${folder.at('keys', `recovery-${seat}`, 'recovery.key')} offline.
Send ${file} to the other operators, and put their files beside it. Then run: kubectl symphony group new -f group.yaml --registry PREFIX`);
  },
});
