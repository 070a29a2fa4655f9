import { plural } from '../lib/format'
import type { LeftOut } from '../lib/types'
import { Clamp, Name } from '../ui/clamp'
import { Table } from '../ui/table'

const columns = [
  { head: 'Reason', main: true, cell: (l: LeftOut) => <Clamp>{l.reason}</Clamp> },
  { head: 'Excluded', num: true, cell: (l: LeftOut) => plural(l.count, l.what) },
  {
    head: 'First example',
    cell: (l: LeftOut) => (
      <span class="place">
        <Name of={l.at || '–'} />
      </span>
    ),
  },
]

// LeftOutTable shows what was left out of the data, why, and where to find an example.
export function LeftOutTable({ rows }: { rows: LeftOut[] | undefined }) {
  if (!rows?.length) return <p class="dim">No data was excluded.</p>
  return (
    <Table caption="Excluded data" cards id={(l) => `${l.what} ${l.reason}`} rows={rows} columns={columns} />
  )
}
