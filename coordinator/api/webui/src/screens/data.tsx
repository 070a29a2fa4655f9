import type { Dataset } from '../lib/datasets'
import { count, fromNow, moment } from '../lib/format'
import { useLive, useNow } from '../lib/live'
import { link, type Route, setQuery } from '../lib/route'
import { Hint, Loaded } from '../ui/hint'
import { Table } from '../ui/table'
import { DatasetScreen } from './dataset'

const mostShown = 200

export function Data({ route }: { route: Route }) {
  const id = route.parts[1]
  return id ? <DatasetScreen id={id} /> : <DatasetList search={route.query.get('search') ?? ''} />
}

function DatasetList({ search }: { search: string }) {
  const sets = useLive<Dataset[]>('/v1/datasets')
  const wanted = search.trim().toLowerCase()
  const matches = (d: Dataset) => d.name.toLowerCase().includes(wanted) || d.id.startsWith(wanted)
  return (
    <>
      <div class="title">
        <h1>Data</h1>
        <span class="actions">
          <input
            type="search"
            aria-label="Name or id"
            placeholder="Name or id"
            value={search}
            onInput={(e) => setQuery('search', e.currentTarget.value)}
          />
        </span>
      </div>
      <Loaded live={sets}>
        {(all) =>
          all.length === 0 ? (
            <Hint title="There is no data set yet" command="cohort data import log.csv">
              Each log that is imported, or that a job reads, becomes one.
            </Hint>
          ) : (
            <DatasetTable sets={all.filter(matches).sort((a, b) => b.created_ms - a.created_ms)} />
          )
        }
      </Loaded>
    </>
  )
}

function DatasetTable({ sets }: { sets: Dataset[] }) {
  const now = useNow()
  if (sets.length === 0) return <Hint title="No data set has such a name or id" />
  return (
    <>
      <Table
        caption="Data sets, newest first"
        id={(d) => d.id}
        rows={sets.slice(0, mostShown)}
        columns={[
          {
            head: 'Data set',
            main: true,
            sort: (d) => d.name,
            cell: (d) => (
              <>
                <a href={link(['data', d.id])}>{d.name || 'without a name'}</a>
                <small>{d.id.slice(0, 12)}</small>
              </>
            ),
          },
          { head: 'Events', num: true, sort: (d) => d.events, cell: (d) => count(d.events) },
          { head: 'Students', num: true, sort: (d) => d.students, cell: (d) => count(d.students) },
          { head: 'Skills', num: true, wide: true, sort: (d) => d.skills, cell: (d) => count(d.skills) },
          {
            head: 'Made',
            num: true,
            sort: (d) => d.created_ms,
            cell: (d) => <time title={moment(d.created_ms)}>{fromNow(d.created_ms, now)}</time>,
          },
        ]}
      />
      {sets.length > mostShown && (
        <p class="dim">
          These are the newest {mostShown} of {count(sets.length)}. The search finds the others.
        </p>
      )}
    </>
  )
}
