import { duration, percent, plural } from '../lib/format'
import { useNow } from '../lib/live'
import { link } from '../lib/route'
import { describeUsage, isEstimate, type Span, timelineOf } from '../lib/timeline'
import type { Job, Stage, Training } from '../lib/types'
import { Detail, Name } from '../ui/clamp'
import { look, State } from '../ui/state'
import { Table } from '../ui/table'

// Stages lists a job's stages with their details.
export function Stages({ job }: { job: Job }) {
  const now = useNow(1_000)
  const stages = job.stages ?? []
  const place = timelineOf(stages, now)
  return (
    <section>
      <h2>Stages</h2>
      <Table
        caption="Stages"
        id={(s) => s.name}
        rows={stages}
        columns={[
          { head: 'State', cell: (s) => <State of={s.status} /> },
          {
            head: 'Stage',
            main: true,
            cell: (s) => (
              <>
                <Name of={s.name} />
                <Detail>{describeStage(s)}</Detail>
                <Detail>
                  <Why stage={s} job={job} />
                </Detail>
              </>
            ),
          },
          {
            head: 'Timeline',
            cell: (s) => (s.started_ms ? <StageBar stage={s} span={place(s)} now={now} /> : '–'),
          },
        ]}
      />
      {stages.some((s) => isEstimate(s.usage)) && (
        <p class="dim">
          ~ marks an estimate: a task shared its process with tasks or replicas, used a GPU, or has not
          reported its usage.
        </p>
      )}
      {(job.stages_left_out ?? 0) > 0 && (
        <p class="dim">
          {plural(job.stages_left_out ?? 0, 'more stage')}:{' '}
          <code>cohort job status {job.id} --stages all</code>
        </p>
      )}
    </section>
  )
}

// StageBar shows when a stage ran, above its duration, CPU time and peak memory.
function StageBar({ stage: s, span, now }: { stage: Stage; span: Span; now: number }) {
  const [tone] = look(s.status)
  return (
    <div class="timeline">
      <div class="track" aria-hidden="true">
        <span class={tone} style={{ '--start': `${span.left}%`, width: `${span.width}%` }} />
      </div>
      <span>{duration((s.ended_ms || now) - s.started_ms)}</span>
      <small>{describeUsage(s.usage)}</small>
    </div>
  )
}

// More workers than this are only counted.
const maxNamedWorkers = 3

// describeStage names a stage's dependencies and workers, and counts its parts and retries.
function describeStage(s: Stage): string {
  const tasks = s.task_list ?? []
  const workers = s.workers ?? []
  const where = workers.length > maxNamedWorkers ? plural(workers.length, 'worker') : workers.join(', ')
  const attempts = tasks.reduce((sum, t) => sum + t.attempt, 0)
  const parts = Object.values(s.parts ?? {}).reduce((sum, n) => sum + n, 0)
  const facts = [
    s.after?.length && `after ${s.after.join(', ')}`,
    where && `on ${where}`,
    parts > 0 && `${s.parts?.done ?? 0} of ${parts} done`,
    tasks.some((t) => t.attempt > 1) && plural(attempts, 'attempt'),
  ]
  return facts.filter(Boolean).join(' · ')
}

// Why shows a stage's progress, its error, or the reason why it did not run.
function Why({ stage: s, job }: { stage: Stage; job: Job }) {
  if (s.reused) {
    const from = s.reused.split('/')[0] ?? ''
    return (
      <>
        reused from <a href={link(['jobs', from])}>{s.reused}</a>: its inputs have not changed
      </>
    )
  }
  if (s.status === 'stopped' && s.reason === job.reason) return null // the top of the screen has this reason
  const progress = job.progress?.find((p) => p.task.startsWith(`${job.id}/${s.name}/`))
  const error = s.task_list?.find((t) => t.error)?.error
  return <>{s.reason || error || progress?.message}</>
}

// Members lists the workers of a training run.
export function Members({ training: t }: { training: Training }) {
  const members = t.members ?? []
  return (
    <section>
      <h2>Training workers</h2>
      {members.length === 0 ? (
        <p class="dim">No workers are training.</p>
      ) : (
        <Table
          caption={`Workers in stage ${t.stage}`}
          id={(m) => m.task}
          rows={members}
          columns={[
            { head: 'Rank', cell: (m) => m.rank },
            { head: 'Worker', main: true, cell: (m) => m.node },
            { head: 'Fraction of answers', num: true, cell: (m) => percent(m.sequences_share / 1_000, 1) },
          ]}
        />
      )}
      <p class="dim">
        {plural(t.rounds, 'round')} so far, {plural(t.losses, 'worker')} lost
        {t.limit !== undefined && `; limited to ${plural(t.limit, 'worker')}, because more would mostly wait`}
        {t.recoveries > 0 && `; the last recovery took ${duration(t.last_recovery_ms)}`}
      </p>
    </section>
  )
}
