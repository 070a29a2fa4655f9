import { duration } from '../lib/format'
import { useLive } from '../lib/live'
import { link } from '../lib/route'
import type { Job } from '../lib/types'
import { Detail, Name } from '../ui/clamp'
import { Hint, Loaded } from '../ui/hint'
import { Table } from '../ui/table'

// Rounds shows the workers of each active training run. A new round starts when a worker joins or is lost.
export function Rounds() {
  const jobs = useLive<Job[]>('/v1/jobs?status=running&stages=50', '3s')
  return (
    <section>
      <h2>Training rounds</h2>
      <Loaded live={jobs}>
        {(all) => {
          const trainings = all.filter(
            (j) => j.status === 'running' && (j.training?.members?.length || j.epochs),
          )
          if (trainings.length === 0)
            return <Hint title="No training runs in progress" command="cohort job run FILE" />
          return (
            <Table
              caption="Training runs and their workers"
              cards
              id={(j) => j.id}
              rows={trainings}
              columns={[
                {
                  head: 'Job',
                  main: true,
                  cell: (j) => (
                    <>
                      <Name of={j.id} href={link(['jobs', j.id])} />
                      <Detail>{j.training?.members?.map((m) => m.node).join(', ')}</Detail>
                    </>
                  ),
                },
                {
                  head: 'Epoch',
                  num: true,
                  cell: (j) => (j.epochs ? `${j.epoch ?? 0} of ${j.epochs}` : '–'),
                },
                { head: 'Workers', num: true, cell: (j) => j.training?.members?.length ?? '–' },
                { head: 'Rounds so far', num: true, cell: (j) => j.training?.rounds ?? '–' },
                { head: 'Workers lost', num: true, cell: (j) => j.training?.losses ?? '–' },
                {
                  head: 'Last recovery',
                  num: true,
                  cell: (j) => (j.training?.recoveries ? duration(j.training.last_recovery_ms) : '–'),
                },
              ]}
            />
          )
        }}
      </Loaded>
    </section>
  )
}
