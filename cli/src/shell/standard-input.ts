import { buffer } from 'node:stream/consumers';
import { decodeText } from '@scs/client/core';

export const readStandardInput = async (): Promise<string> => decodeText(await buffer(process.stdin), 'standard input');
