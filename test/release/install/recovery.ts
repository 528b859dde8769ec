/** The masters lose their volumes and go on from an old copy, as docs/operate/recovery.md says. */
import assert from 'node:assert/strict';
import type { Parties } from './page.ts';

const MASTERS = '-n scs -l app.kubernetes.io/name=scs-master';
/** A master is ready once it hears one other, so the last link may come seconds later. */
const AWAIT_MASTERS = `kubectl wait statefulset ${MASTERS} --for=jsonpath={.status.readyReplicas}=1 --timeout=10m
until [[ $(kubectl symphony masters) != *MasterLinkDown* ]]; do sleep 2; done`;

/** The embedded cluster's volumes are folders, and `volume N` names that of a master. */
const VOLUME = `volume() {
  kubectl get pv $(kubectl -n scs get pvc data-scs-master-$1-0 -o jsonpath={.spec.volumeName}) -o jsonpath={.spec.local.path}
}`;
const whileStopped = (script: string): string => `${VOLUME}
kubectl scale statefulset ${MASTERS} --replicas=0
kubectl wait pod ${MASTERS} --for=delete --timeout=5m
${script}
kubectl scale statefulset ${MASTERS} --replicas=1`;

const count = (name: string): string =>
  `kubectl symphony sql --fresh --budget 1% --name ${name} 'SELECT count(*) FROM study.patient'`;

export const tryRecovery = async ({ operator, institute, cedar }: Parties): Promise<void> => {
  await operator.run(`${VOLUME}\ncp -a "$(volume 0)" copy`);
  await institute.run(count('after-the-copy'));
  await operator.run(`${whileStopped('for i in 0 1 2; do find "$(volume $i)" -mindepth 1 -delete; done\ncp -aT copy "$(volume 0)"')}
until [ "$(kubectl symphony masters | grep -c 'LogBehind$')" = 3 ]; do sleep 3; done`);

  const said = await operator.run(`kubectl -n scs delete rolebinding scs-master-register
kubectl symphony masters
kubectl exec -n scs scs-master-0-0 -- /usr/local/bin/node /app/main.mjs log > log
kubectl symphony masters recover claim --log log --out recovery.json
for i in 0 1; do kubectl symphony masters recover sign -f recovery.json --keys study/keys/recovery-$i --yes; done
kubectl symphony masters recover finish -f recovery.json --out genesis-1.bin`);
  const advice = said.match(/^ {2}(helm|kubectl) .*/gm) ?? [];
  await operator.run([...advice, AWAIT_MASTERS, 'kubectl symphony doctor -n scs'].join('\n'));

  assert.match(await institute.run(count('recovered')), /3 of 3 Vaults/);
  await institute.run('for task in after-the-copy recovered; do kubectl symphony verify $task > /dev/null; done');
  await cedar.run('kubectl symphony vault log hospital -n cedar --verify --limit 2');
};
