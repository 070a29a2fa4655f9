import { type Gauge, gpuRows } from '../lib/gpus'
import type { Node } from '../lib/types'
import { Bar } from '../ui/bar'
import { Detail, Name } from '../ui/clamp'
import { Table } from '../ui/table'

// GPUs lists the workers' GPUs. It shows nothing if no worker has a GPU.
export function GPUs({ nodes }: { nodes: Node[] }) {
  const rows = nodes.flatMap(gpuRows)
  if (rows.length === 0) return null
  return (
    <section>
      <h2>GPUs</h2>
      <Table
        caption="GPUs, with allocated shares and measured usage"
        cards
        id={(g) => g.id}
        rows={rows}
        columns={[
          {
            head: 'GPU',
            main: true,
            cell: (g) => (
              <>
                <Name of={g.id} />
                <Detail>{g.detail}</Detail>
              </>
            ),
          },
          { head: 'Allocated', cell: (g) => <Bar {...g.allocated} /> },
          { head: 'Utilization', cell: (g) => <Reading of={g.utilization} /> },
          { head: 'Memory in use', cell: (g) => <Reading of={g.memory} /> },
          { head: 'Temperature', cell: (g) => g.temperature ?? '–' },
        ]}
      />
    </section>
  )
}

function Reading({ of: gauge }: { of: Gauge | undefined }) {
  if (!gauge) return <>–</>
  return <Bar {...gauge} tone="good" />
}
