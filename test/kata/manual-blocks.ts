/** The blocks of the manual that test/integration/kata/manual.long.test.ts runs, in its order. */
import { ManualPage } from '../group/manual-page.ts';

export const hardware = new ManualPage('docs/operate/hardware.md');
export const install = new ManualPage('docs/operate/install-full.md');

export const BLOCKS = {
  unpack: install.block('Before you begin', 'tar -x'),
  initdata: hardware.block('Initdata'),
  checkMachine: hardware.block('Check a machine'),
  groupFile: install.block('Found the group', 'profile: hardware'),
  rehearsal: install.block('A rehearsal with one operator'),
  bondMaster: install.block('Found the group', 'account stake'),
  invite: install.block('Invite the members'),
  joinAsAnalyst: install.block('An analyst joins'),
  siteFile: install.block('An enterprise joins', 'runtimeClassName'),
  apply: install.block('An enterprise joins', 'check-code'),
  installAgent: install.block('An enterprise joins', 'helm upgrade'),
  admit: install.block('An enterprise joins', 'group admit'),
  openVault: install.block('The first question'),
  checkEnclaves: install.block('Check the enclaves'),
  ask: install.block('Ask'),
  supplyCollateral: hardware.block('Without a way out'),
};
