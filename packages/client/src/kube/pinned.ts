import { rememberedGroup } from '../remembered-group.ts';
import { withTexts, type Settings } from '../settings.ts';
import { kubeConfig } from '../kubeconfig/kubeconfig.ts';

/**
 * Fixes the current group and context, so that `group use` or `kubectl config use-context` in
 * another terminal does not change them.
 */
export const pinned = <S extends Settings>(settings: S): S => {
  const group = rememberedGroup(settings);
  const context = group.kubeconfig ? undefined : kubeConfig(settings).getCurrentContext();
  return { ...withTexts(settings, { context }), group };
};

/** Here `--context` and `--kubeconfig` name a Vault's cluster, and not the remembered masters'. */
export const besideVault = <S extends Settings>(settings: S): S => ({
  ...settings,
  group: rememberedGroup({ ...settings, text: (name) => (name === 'genesis' ? settings.text(name) : undefined) }),
});
