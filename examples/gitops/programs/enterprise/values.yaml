# docs/operate/house-rules.md explains these values.
commonLabels: { team: data }
owners: [{ kind: Group, name: data-owners }]
slices:
  executor:
    resources: { limits: { cpu: 2 } }
