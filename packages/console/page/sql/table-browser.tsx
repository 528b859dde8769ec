/** Lists tables, columns and values. Choosing one writes it into the editor. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ColumnView, TableView } from '../../src/api-sql.ts';
import { capitalizeFirst, formatCount } from '../format.ts';
import { Card, Paragraphs, usePagedItems } from '../parts.tsx';
import { literalOf, typeOf } from './completion.ts';

type Insert = (word: string) => void;

interface ColumnDetailsProps {
  readonly column: ColumnView;
  readonly values: readonly string[];
  readonly insert: Insert;
}
const ColumnDetails = ({ column, values, insert }: ColumnDetailsProps): ComponentChildren => {
  const [visibleValues, moreButton] = usePagedItems(values);
  return (
    <div class="stack close">
      <p class="quiet">
        {column.description} {column.granularity && `${capitalizeFirst(column.granularity)}.`}
      </p>
      <div class="row words">
        <button onClick={() => insert(column.sqlName)}>Insert {column.name}</button>
        {visibleValues.map((value) => (
          <button class="literal" onClick={() => insert(literalOf(value))}>
            {value}
          </button>
        ))}
        {moreButton}
      </div>
    </div>
  );
};

interface ColumnProps {
  readonly column: ColumnView;
  readonly search: string;
  readonly insert: Insert;
}
const Column = ({ column, search, insert }: ColumnProps): ComponentChildren => {
  const [isOpen, setOpen] = useState(false);
  const matches = (text: string): boolean => text.toLowerCase().includes(search);
  const matchingValues = search === '' ? [] : (column.values ?? []).filter(matches);
  if (matchingValues.length === 0 && !matches(`${column.name} ${column.description}`)) return null;
  const isShown = isOpen || matchingValues.length > 0;
  return (
    <li>
      <button class="entry" aria-expanded={isShown} onClick={() => setOpen(!isOpen)}>
        <code>{column.name}</code>
        <span class="quiet">{column.values ? formatCount(column.values.length, 'value') : typeOf(column)}</span>
      </button>
      {isShown && (
        <ColumnDetails
          column={column}
          values={matchingValues.length > 0 ? matchingValues : (column.values ?? [])}
          insert={insert}
        />
      )}
    </li>
  );
};

const servedText = ({ vaults }: TableView): string => {
  if (!vaults) return '';
  if (vaults.length === 0) return 'No Vault serves it.';
  const periods = [...new Set(vaults.flatMap(({ period }) => (period ? `${period.first} to ${period.last}` : [])))];
  const coverage = periods.length > 0 ? `, said to cover ${periods.join('; ')}` : '';
  return `${formatCount(vaults.length, 'Vault')}${coverage}.`;
};

interface TableBrowserProps {
  readonly tables: readonly TableView[];
  readonly insert: Insert;
}
export const TableBrowser = ({ tables, insert }: TableBrowserProps): ComponentChildren => {
  const [search, setSearch] = useState('');
  return (
    <Card title="Tables">
      <input
        type="search"
        aria-label="Find a column or a value"
        placeholder="Find a column or a value"
        onInput={(event) => setSearch(event.currentTarget.value.trim().toLowerCase())}
      />
      {tables.map((table, i) => (
        <details open={i === 0 || search !== ''}>
          <summary>{table.name}</summary>
          <p class="quiet">
            {table.description} {servedText(table)}
          </p>
          {table.rules?.map(({ vault, lines }) => (
            <div class="quiet">
              <b>Your rule in {vault}</b>
              <Paragraphs of={lines} />
            </div>
          ))}
          <ul class="entries">
            {table.columns.map((column) => (
              <Column key={column.name} column={column} search={search} insert={insert} />
            ))}
          </ul>
        </details>
      ))}
    </Card>
  );
};
