import { expect, test } from 'vitest';
import { vaultStanding } from './standing.ts';

test.for([
  { status: 'True', reason: 'Accepted', shown: { mood: 'good' } },
  { status: 'Unknown', reason: 'Checking', shown: { mood: 'good' } },
  { status: 'True', reason: 'FirmwareUpdateDue', shown: { mood: 'waiting', reason: 'FirmwareUpdateDue' } },
  { status: 'Unknown', reason: 'StartReportOverdue', shown: { mood: 'waiting', reason: 'StartReportOverdue' } },
] as const)('a ready Vault whose enclaves show $reason is $shown.mood', ({ status, reason, shown }) => {
  const rest = { message: '', lastTransitionTime: '2030-01-01T00:00:00Z' };
  const conditions = [
    { type: 'Ready', status: 'True' as const, reason: 'Serving', ...rest },
    { type: 'EnclavesAccepted', status, reason, ...rest },
  ];
  const metadata = { namespace: 'birch', name: 'shoppers' };
  expect(vaultStanding({ metadata, status: { state: 'Ready', conditions } }, 0)).toMatchObject(shown);
});
