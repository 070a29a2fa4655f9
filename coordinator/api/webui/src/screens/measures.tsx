import { count, decimal } from '../lib/format'
import type { Measures } from '../lib/types'
import { Detail, Name } from '../ui/clamp'
import { Table } from '../ui/table'

interface Row {
  name: string
  of: Measures | undefined
  note?: string | undefined
}

// MeasureTable shows the same metrics for several models or subsets of the answers.
export function MeasureTable({ caption, rows }: { caption: string; rows: Row[] }) {
  return (
    <Table
      caption={caption}
      id={(r) => r.name}
      rows={rows}
      columns={[
        {
          head: 'Model',
          main: true,
          cell: (r) => (
            <>
              <Name of={r.name} />
              {r.note && <Detail>{r.note}</Detail>}
            </>
          ),
        },
        { head: 'AUC', num: true, cell: (r) => decimal(r.of?.auc) },
        { head: 'Accuracy', num: true, cell: (r) => decimal(r.of?.accuracy) },
        { head: 'F1', num: true, wide: true, cell: (r) => decimal(r.of?.f1) },
        { head: 'Log loss', num: true, wide: true, cell: (r) => decimal(r.of?.log_loss) },
        { head: 'Calibration error', num: true, wide: true, cell: (r) => decimal(r.of?.calibration_error) },
        { head: 'Predicted answers', num: true, wide: true, cell: (r) => (r.of ? count(r.of.answers) : '–') },
      ]}
    />
  )
}
