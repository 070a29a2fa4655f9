import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { type Sortable, sortRows } from '../lib/sort'
import { Name } from './clamp'

export interface Column<T> {
  head: string
  id?: string // identifies the column if headers are not unique
  group?: string | undefined // a small label above the header of a sortable column
  title?: ComponentChildren // shown instead of an unsortable column's header
  tip?: string // the tooltip of an unsortable column's header
  cell: (row: T) => ComponentChildren
  num?: boolean // aligned to the right
  wide?: boolean // hidden on narrow screens
  main?: boolean // the cell is the row's header
  sort?: (row: T) => Sortable // returns the sort key, and makes the column sortable
  fallsFirst?: boolean // the first click sorts descending; setting it makes a presorted column sortable
}

interface Props<T> {
  caption: string // the table's accessible name
  columns: Column<T>[]
  rows: T[]
  id: (row: T) => string | number
  shown?: boolean // the caption is visible
  cards?: boolean // narrow screens show each row as a card
  hover?: (row: T | undefined) => void // called with the row under the mouse
  marked?: string | undefined // the ID of the highlighted row
  presorted?: { by: Sorted; change: (to: Sorted) => void } // the caller sorts the rows
}

function idOf(c: { id?: string; head: string }): string {
  return c.id ?? c.head
}

function kind(c: { num?: boolean; wide?: boolean; main?: boolean }): string {
  return [c.num && 'num', c.wide && 'wide', c.main && 'named'].filter(Boolean).join(' ')
}

// clampName limits a row's header to two lines. A header with markup must limit its own parts.
function clampName(header: ComponentChildren): ComponentChildren {
  return typeof header === 'string' ? <Name of={header} /> : header
}

export function Table<T>({ caption, columns, rows, id, shown, cards, hover, marked, presorted }: Props<T>) {
  const [sorted, setSorted] = useState<Sorted>()
  const value = columns.find((c) => idOf(c) === sorted?.id)?.sort
  const shownRows = sorted && value ? sortRows(rows, value, sorted.falling) : rows
  return (
    <table class={cards ? 'cards' : ''}>
      <caption class={shown ? '' : 'unseen'}>{caption}</caption>
      <thead>
        <tr>
          {columns.map((c) =>
            c.sort || c.fallsFirst !== undefined ? (
              <SortingHead
                key={idOf(c)}
                column={c}
                sorted={presorted?.by ?? sorted}
                sort={presorted?.change ?? setSorted}
              />
            ) : (
              <th key={idOf(c)} scope="col" class={kind(c)} title={c.tip}>
                {c.title ?? c.head}
              </th>
            ),
          )}
        </tr>
      </thead>
      <tbody>
        {shownRows.map((row) => (
          <tr
            key={id(row)}
            class={id(row) === marked ? 'marked' : undefined}
            onMouseEnter={() => hover?.(row)}
            onMouseLeave={() => hover?.(undefined)}
          >
            {columns.map((c) =>
              c.main ? (
                <th key={idOf(c)} scope="row" class={kind(c)}>
                  {clampName(c.cell(row))}
                </th>
              ) : (
                <td key={idOf(c)} class={kind(c)} data-head={c.head}>
                  {c.cell(row)}
                </td>
              ),
            )}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

export interface Sorted {
  id: string // the column's ID
  falling: boolean
}

interface HeadProps<T> {
  column: Column<T>
  sorted: Sorted | undefined
  sort: (s: Sorted) => void
}

// SortingHead is a column header that sorts the rows when clicked. Numeric columns start in descending order,
// and each further click reverses the order.
function SortingHead<T>({ column: c, sorted, sort }: HeadProps<T>) {
  const falling = sorted?.id === idOf(c) ? sorted.falling : undefined
  const order = falling === undefined ? 'none' : falling ? 'descending' : 'ascending'
  const press = () =>
    sort({ id: idOf(c), falling: falling === undefined ? (c.fallsFirst ?? c.num === true) : !falling })
  return (
    <th scope="col" class={kind(c)} aria-sort={order}>
      {c.group && <small>{c.group}</small>}
      <button type="button" class="sort" onClick={press}>
        {c.head}
      </button>
    </th>
  )
}
