import { useEffect, useState } from 'preact/hooks'
import type { ApiError } from '../lib/api'
import {
  type ClassGrid,
  cleanIds,
  formatIds,
  gridOf,
  needingHelp,
  parseIds,
  readStandings,
} from '../lib/class'
import { count, plural } from '../lib/format'
import type { Live } from '../lib/live'
import { due, enoughAnswers, type Standing, withStatus } from '../lib/progress'
import { link, type Route } from '../lib/route'
import { WithSkillNames } from '../lib/skill-names'
import { Hint, Loaded } from '../ui/hint'
import { Heatmap } from './class-heatmap'
import { DueForReview, HardestSkills, NeedsHelp, SuggestedNext } from './class-lists'
import {
  DateChoice,
  EstimatedBy,
  futureDay,
  listOf,
  ModelChoice,
  NoModel,
  noAnswersMeans,
  today,
} from './student-parts'

// ClassScreen shows the students that the URL lists. The cluster does not store classes.
export function ClassScreen({ route }: { route: Route }) {
  const ids = cleanIds(route.query.getAll('student'))
  const model = route.query.get('model') ?? ''
  const date = route.query.get('at') ?? ''
  const at = futureDay(date) || date === today() ? date : ''
  const list = formatIds(ids)
  const [editing, setEditing] = useState(false)
  const [looks, setLooks] = useState(0)
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    const typed = parseIds(String(new FormData(event.currentTarget as HTMLFormElement).get('ids')))
    location.hash = link(
      ['class'],
      [...typed.map((id) => ['student', id]), ...[...route.query].filter(([name]) => name !== 'student')],
    )
    setEditing(false)
  }
  return (
    <WithSkillNames model={model}>
      <div class="title">
        <h1>Class</h1>
        {ids.length > 0 && (
          <div class="actions filter">
            <ModelChoice model={model} />
            <DateChoice date={date} />
            <button type="button" aria-expanded={editing} onClick={() => setEditing(!editing)}>
              Edit student list
            </button>
            <button type="button" onClick={() => setLooks(looks + 1)}>
              Refresh
            </button>
          </div>
        )}
      </div>
      {(editing || ids.length === 0) && (
        <form class="roster" key={list} onSubmit={submit}>
          <label>
            Student IDs, one per line or separated by commas
            <textarea name="ids" required rows={8} spellcheck={false} defaultValue={list} />
          </label>
          <button type="submit" class="main">
            Show class
          </button>
        </form>
      )}
      {ids.length > 0 ? (
        <Standings key={`${looks} ${model} ${at} ${list}`} ids={ids} model={model} at={at} />
      ) : (
        <Hint title="Paste a column of student IDs from your spreadsheet">
          This page shows which skills to teach again and which students need help. Bookmark it to save the
          class. Each lookup is recorded in the audit trail.
        </Hint>
      )}
    </WithSkillNames>
  )
}

interface StandingsProps {
  ids: string[]
  model: string
  at: string
}

// Every lookup is recorded in the audit trail, so Standings reloads only at the user's request.
function Standings({ ids, model, at }: StandingsProps) {
  const [read, setRead] = useState<Live<{ all: Standing[]; grid: ClassGrid }>>({})
  useEffect(() => {
    const show = (all: Standing[]) => setRead({ value: { all, grid: gridOf(all) } })
    readStandings(ids, model, futureDay(at) && at).then(show, (error: ApiError) => setRead({ error }))
  }, [])
  return <Loaded live={read}>{(value) => <Overview {...value} model={model} at={at} />}</Loaded>
}

interface OverviewProps {
  all: Standing[]
  grid: ClassGrid
  model: string
  at: string
}

// Overview shows a class today, or on a later date.
function Overview({ all, grid, model, at }: OverviewProps) {
  if (grid.students.length === 0) return <Notes all={all} />
  const day = futureDay(at)
  const needy = needingHelp(grid)
  const returning = grid.students.filter((s) => withStatus(s.skills, due).length > 0)
  const total = plural(grid.students.length, 'student')
  return (
    <>
      <section class={needy.length > 0 ? 'takeaway help' : 'takeaway'}>
        <h2>
          {needy.length === 0
            ? 'No student needs help'
            : `${count(needy.length)} of ${total} ${needy.length === 1 ? 'needs' : 'need'} help: `}
          <strong>{listOf(needy.map((s) => s.student))}</strong>
        </h2>
        {returning.length > 0 && (
          <p>
            {plural(returning.length, 'student')} {returning.length === 1 ? 'has' : 'have'} skills that are
            due for review.
          </p>
        )}
        {day && <p>This is a forecast for {day}. It assumes no practice before that date.</p>}
        <p class="dim">
          {total} · {plural(grid.skills.length, 'skill')}
          <EstimatedBy models={all.map((s) => (s.answers > 0 ? s.model : null))} />
        </p>
      </section>
      <Notes all={all} />
      <NeedsHelp students={needy} model={model} at={at} />
      <Heatmap grid={grid} model={model} at={at} />
      <HardestSkills skills={grid.skills} />
      <DueForReview students={returning} model={model} at={at} />
      <SuggestedNext students={grid.students.filter((s) => s.next)} model={model} at={at} />
    </>
  )
}

// Notes names the students whose state is missing or uncertain.
function Notes({ all }: { all: Standing[] }) {
  const beginners = all.filter((s) => s.answers > 0 && s.answers < enoughAnswers).map((s) => s.student)
  const unknown = all.filter((s) => s.answers === 0).map((s) => s.student)
  const failed = all.filter((s) => s.answers > 0 && !s.model)
  const guessed = all.filter((s) => s.beyond_data).map((s) => s.student)
  return (
    <>
      {unknown.length > 0 && (
        <p class="note wait">
          <strong>No answers from {plural(unknown.length, 'ID')}:</strong> {unknown.join(', ')}.{' '}
          {noAnswersMeans}
        </p>
      )}
      {beginners.length > 0 && (
        <p class="note wait">
          <strong>Too early to say who needs help:</strong> fewer than {enoughAnswers} answers from{' '}
          {listOf(beginners)}.
        </p>
      )}
      {guessed.length > 0 && (
        <p class="note wait">
          <strong>Uncertain estimates for {listOf(guessed)}:</strong> the model has seen too few students
          return after such a long break.
        </p>
      )}
      {failed.length > 0 && <NoModel why={failed[0]?.why} students={failed.map((s) => s.student)} />}
    </>
  )
}
