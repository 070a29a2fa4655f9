import { useEffect } from 'preact/hooks'
import type { Counts, Dataset, Lineage, Origin } from '../lib/datasets'
import { count, fromNow, moment, percent, plural } from '../lib/format'
import { useLive, useNow, useOnce } from '../lib/live'
import { link } from '../lib/route'
import { namerOf } from '../lib/skill-names'
import { Name } from '../ui/clamp'
import { Copy, Hint, Loaded } from '../ui/hint'
import { Scroll } from '../ui/scroll'
import { State } from '../ui/state'
import { Table } from '../ui/table'
import { Months, Skills, Students } from './dataset-counts'
import { LeftOutTable } from './left-out'

export function DatasetScreen({ id }: { id: string }) {
  const set = useLive<Dataset>(`/v1/datasets/${encodeURIComponent(id)}`)
  if (set.error?.code === 'not_found') {
    return (
      <>
        <h1>Dataset not found</h1>
        <Hint title={set.error.message}>
          The dataset may have been deleted, or its ID may have changed when a student was erased.{' '}
          <a href={link(['data'])}>See all datasets.</a>
        </Hint>
      </>
    )
  }
  return <Loaded live={set}>{(d) => <Details set={d} />}</Loaded>
}

function Details({ set: d }: { set: Dataset }) {
  const counts = useOnce<Counts>(`/v1/datasets/${d.id}/counts`)
  const lineage = useLive<Lineage>(`/v1/datasets/${d.id}/lineage`)
  const now = useNow()
  const origin = lineage.value?.origin
  const jobFile = `name: train-${d.id.slice(0, 8)}\nkind: train\ndata: {events: "dataset:${d.id}"}\n`
  useEffect(() => {
    document.title = `${d.name} · cohort`
  })
  return (
    <>
      <div class="title">
        <h1>{d.name || 'Dataset'}</h1>
        <code class="dim">{d.id.slice(0, 12)}</code>
        <span class="actions">
          <Copy text={jobFile} label="Copy job file" />
        </span>
      </div>
      <p class="dim">
        Created <time title={moment(d.created_ms)}>{fromNow(d.created_ms, now)}</time>
        {origin && !origin.later && <span class="place"> from {origin.source}</span>}
      </p>
      {origin?.warnings?.map((w) => (
        <p key={w} class="note wait">
          {w}
        </p>
      ))}
      <Figures set={d} counts={counts.value} />
      <Loaded live={counts}>
        {(c) => (
          <>
            {c.months.length > 0 && <Months months={c.months} />}
            <div class="halves">
              <Students of={c.per_student} />
              <Skills skills={c.by_skill} all={d.skills} nameOf={namerOf(c.skill_names)} />
            </div>
          </>
        )}
      </Loaded>
      <Loaded live={lineage}>
        {(l) => (
          <div class="halves">
            <Source origin={l.origin} />
            <div class="column">
              {l.origin && (
                <section>
                  <h2>Excluded data</h2>
                  <LeftOutTable rows={l.origin.left_out} />
                </section>
              )}
              <UsedBy lineage={l} now={now} />
            </div>
          </div>
        )}
      </Loaded>
    </>
  )
}

function dayOf(ms: number | undefined): string {
  return moment(ms ?? 0, 'UTC').slice(0, 10)
}

function Figures({ set: d, counts: c }: { set: Dataset; counts: Counts | undefined }) {
  const events = c && c.answers !== d.events && `in ${count(d.events)} events`
  const figures = [
    ['Answers', c && count(c.answers), events],
    ['Correct', c && percent(c.right / c.answers), c && plural(c.right, 'answer')],
    ['Students', count(d.students), c && `median: ${plural(c.per_student.median, 'answer')}`],
    ['Skills', count(d.skills)],
    c?.from_ms
      ? ['Last answer', dayOf(c.to_ms), `first answer: ${dayOf(c.from_ms)}`]
      : ['Time', c && 'No dates', c && 'time values only define the order'],
  ]
  return (
    <dl class="data-tiles">
      {figures.map(([name, figure, note]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>
            <strong>{figure ?? '…'}</strong> <small>{note}</small>
          </dd>
        </div>
      ))}
    </dl>
  )
}

// meanings describes each key of data.columns.
const meanings: Record<string, string> = {
  student: 'the student who answered (IDs are masked)',
  item: 'the question',
  skill: 'the skill that the question tests',
  skill_name: 'the display name of the skill',
  correct: 'whether the answer is correct',
  'correct.equals': 'the correct answer',
  time: 'timestamp or sequence number',
  id: 'unique ID of the answer',
  elapsed: 'time taken to answer',
  order: 'order of answers with the same timestamp',
  updated: 'when the record was last updated',
  together: 'groups answers that were submitted together',
}

function Source({ origin: o }: { origin: Origin | undefined }) {
  return (
    <section>
      <h2>Source and columns</h2>
      {o ? (
        <>
          <p class="place">
            <a href={link(['jobs', o.job])}>{o.job}</a> read {o.source}
            {o.read_as && `: ${o.read_as.join('; ')}`}.
          </p>
          <Table
            caption="Column mapping"
            id={(c) => c.field}
            rows={o.columns}
            columns={[
              { head: 'Column', cell: (c) => <code class="place">{c.column}</code> },
              { head: 'Read as', cell: (c) => c.field },
              {
                head: 'Meaning',
                wide: true,
                cell: (c) => <span class="dim place">{meanings[c.field]}</span>,
              },
            ]}
          />
        </>
      ) : (
        <p class="dim">
          The source and columns are unknown because the job that created this dataset was deleted.
        </p>
      )}
    </section>
  )
}

function UsedBy({ lineage: l, now }: { lineage: Lineage; now: number }) {
  return (
    <section>
      <h2>Jobs that used this dataset</h2>
      {l.jobs.length === 0 ? (
        <p class="dim">No retained job has used this dataset.</p>
      ) : (
        <Scroll label="List of jobs" tall>
          <Table
            caption="Jobs that used this dataset, newest first"
            id={(j) => j.id}
            rows={l.jobs}
            columns={[
              { head: 'Job', main: true, cell: (j) => <Name of={j.id} href={link(['jobs', j.id])} /> },
              { head: 'Kind', wide: true, cell: (j) => j.kind },
              { head: 'State', cell: (j) => <State of={j.status} /> },
              { head: 'Submitted', num: true, wide: true, cell: (j) => fromNow(j.submitted_ms, now) },
            ]}
          />
        </Scroll>
      )}
      {l.more_jobs && <p class="dim">And {plural(l.more_jobs, 'older job')}.</p>}
    </section>
  )
}
