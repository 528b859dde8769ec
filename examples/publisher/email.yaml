# An import reads an identifier only if a mapping names it. The other columns go by their names.
attributes:
  - { attribute: person.email, column: email }
