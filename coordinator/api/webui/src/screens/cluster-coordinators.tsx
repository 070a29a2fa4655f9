import type { Live } from '../lib/live'
import { outageOf, stateOf } from '../lib/quorum'
import type { Coordinator } from '../lib/types'
import { Loaded } from '../ui/hint'
import { State } from '../ui/state'
import { Table } from '../ui/table'

// Outage says that the cluster has no quorum, and why.
export function Outage({ of: all }: { of: Coordinator[] | undefined }) {
  const reason = all && outageOf(all)
  if (!reason) return null
  return (
    <p class="fault" role="alert">
      <strong>No quorum: the cluster accepts no attempts or jobs,</strong> because {reason}. Run{' '}
      <code>cohort doctor</code>, and see <code>cohort docs high-availability</code>.
    </p>
  )
}

export function Coordinators({ all }: { all: Live<Coordinator[]> }) {
  return (
    <section>
      <h2>Coordinators</h2>
      <Loaded live={all}>
        {(list) => (
          <>
            <Table
              caption="Coordinators"
              id={(c) => c.id}
              rows={list}
              columns={[
                { head: 'State', cell: (c) => <State of={all.lost ? 'unknown' : stateOf(c, list)} /> },
                { head: 'Coordinator', main: true, cell: (c) => c.id },
                {
                  head: 'Role',
                  cell: (c) => (c.leader ? 'leader' : c.voter ? 'voter' : 'non-voter (catching up)'),
                },
                { head: 'Address', wide: true, cell: (c) => c.http },
                { head: 'Version', wide: true, cell: (c) => c.version },
              ]}
            />
            {list
              .filter((c) => stateOf(c, list) === 'stalled')
              .map((c) => (
                <p key={c.id}>
                  Coordinator {c.id} is running, but {c.fault}.
                </p>
              ))}
            {list.length === 1 && (
              <p class="dim">
                This cluster has one coordinator, so a disk failure would lose its state. To add two more
                coordinators, see <code>cohort docs cluster</code>.
              </p>
            )}
          </>
        )}
      </Loaded>
    </section>
  )
}
