import type { Gate } from '../lib/types'
import { State } from '../ui/state'
import { Table } from '../ui/table'

function resultOf(g: Gate): string {
  if (g.skipped) return 'not run'
  return g.pass ? 'passed' : 'failed'
}

function detailsOf(g: Gate): string | undefined {
  return g.skipped ? g.summary : [g.text, g.advice].filter(Boolean).join('; ')
}

// GateTable shows the result of each gate, with the details and the advice that other screens omit.
export function GateTable({ gates }: { gates: Gate[] }) {
  return (
    <Table
      caption="Gates"
      id={(g) => g.name}
      rows={gates}
      cards
      columns={[
        { head: 'Gate', cell: (g) => <code>{g.name}</code> },
        { head: 'Result', cell: (g) => <State of={resultOf(g)} /> },
        { head: 'Details', cell: (g) => <span class="gate-details">{detailsOf(g)}</span> },
      ]}
    />
  )
}
