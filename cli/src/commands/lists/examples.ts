/**
 * A whole example for each common command. They continue docs/start/your-own-data.md, and the test
 * of that page runs them.
 */
export const EXAMPLES: Readonly<Record<string, string>> = {
  try: 'kubectl symphony try --data north.csv --subject id "SELECT sex, count(*), avg(creatinine) FROM patient GROUP BY 1"',
  tables: 'kubectl symphony tables',
  describe: 'kubectl symphony describe study.patient',
  sql: `kubectl symphony sql --kubeconfig roastery.kubeconfig -n roastery --name men --budget 2% \\
  "SELECT count(*) FROM study.patient WHERE sex = 'M'"`,
  fit: `kubectl symphony fit linear --data north.csv --subject id --policy study --budget 50% \\
  --formula "creatinine ~ age + sex" "SELECT * FROM patient"`,
  study: 'kubectl symphony study -f study.yaml --data north.csv --subject id',
  console: 'kubectl symphony console --keys keys/roastery --no-open',
  status: 'kubectl symphony status task/men -n roastery',
  verify: 'kubectl symphony verify task/men -n roastery',
  join: 'kubectl symphony join --invitation institute.invitation',
  'table new': 'kubectl symphony table new study.patient --from north.csv --subject id > patient.yaml',
  'vault new':
    'kubectl symphony vault new patients -n alder --table study.patient --allow roastery | kubectl apply -f -',
  'vault import':
    'kubectl symphony vault import patients -n alder -f north.csv --subject id --grant analytics --basis "Ethics vote 12"',
  'vault requests': 'kubectl symphony vault requests patients -n alder --all',
  'vault log': 'kubectl symphony vault log patients -n alder --submitter roastery',
  'group propose':
    'kubectl symphony group propose patients --reason "A study of patients" -f patient.yaml --close-epoch --keys keys/master-0',
  'group vote': 'kubectl symphony group vote patients yes --keys keys/master-1',
  doctor: 'kubectl symphony doctor -n alder',
};
