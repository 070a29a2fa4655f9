import { count, decimal } from '../lib/format'
import type { StudentGroup } from '../lib/types'
import { Scroll } from '../ui/scroll'
import { type Column, Table } from '../ui/table'

function label(g: StudentGroup): string {
  return g.pooled ? '(pooled)' : g.value || '(no value)'
}

function interval(head: string, metric: 'auc' | 'calibration'): Column<StudentGroup> {
  return {
    head,
    num: true,
    sort: (g) => g[metric] ?? undefined,
    cell: (g) =>
      g[metric] === null
        ? '–'
        : `${decimal(g[metric], 3)} (${decimal(g[`${metric}_low`], 3)} to ${decimal(g[`${metric}_high`], 3)})`,
  }
}

// StudentGroupTables shows the test metrics for each value of the columns in data.columns.groups.
export function StudentGroupTables({ groups }: { groups: StudentGroup[] | undefined }) {
  if (!groups) return null
  return (
    <section>
      <h2>Performance by student group</h2>
      {[...new Set(groups.map((g) => g.column))].map((column) => (
        <Scroll key={column} label={`Students by ${column}`}>
          <Table
            caption={`Test students by ${column}`}
            id={(g) => `${g.pooled} ${g.value}`}
            rows={groups.filter((g) => g.column === column)}
            columns={[
              { head: column, main: true, cell: label, sort: label },
              { head: 'Students', num: true, cell: (g) => count(g.students), sort: (g) => g.students },
              {
                head: 'Predicted answers',
                num: true,
                wide: true,
                cell: (g) => count(g.answers),
                sort: (g) => g.answers,
              },
              interval('AUC (95 % CI)', 'auc'),
              interval('Calibration error (95 % CI)', 'calibration'),
            ]}
          />
        </Scroll>
      ))}
      <p class="dim">
        Groups with fewer than 20 test students are pooled, as are the smallest groups if a column has more
        than 50. Chance inflates the calibration error of a small group, so compare the lower bounds.
      </p>
    </section>
  )
}
