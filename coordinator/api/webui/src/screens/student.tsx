import { useMemo, useState } from 'preact/hooks'
import { path } from '../lib/api'
import { attemptCommand } from '../lib/command'
import { useOnce } from '../lib/live'
import { progressOf } from '../lib/progress'
import { link, type Route } from '../lib/route'
import { WithSkillNames } from '../lib/skill-names'
import type { Student } from '../lib/types'
import { Hint, Loaded } from '../ui/hint'
import { History } from './student-history'
import { DateChoice, futureDay, ModelChoice, NoModel, noAnswersMeans } from './student-parts'
import { Skills } from './student-skills'
import { Summary } from './student-summary'

// StudentScreen shows one student. The user must type the ID, because lists contain only masked IDs.
export function StudentScreen({ route }: { route: Route }) {
  const id = route.parts[1]
  const model = route.query.get('model') ?? ''
  const [typed, setTyped] = useState(id ?? '')
  const [looks, setLooks] = useState(0)
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    if (typed.trim() === id) setLooks(looks + 1)
    else location.hash = link(['students', typed.trim()], [...route.query])
  }
  return (
    <WithSkillNames model={model}>
      <div class="title">
        <h1>Student {id}</h1>
        <form class={id ? 'actions filter' : 'filter alone'} onSubmit={submit}>
          <ModelChoice model={model} />
          <label>
            Student ID
            <input
              required
              value={typed}
              onInput={(e) => setTyped(e.currentTarget.value)}
              autocomplete="off"
            />
          </label>
          <button type="submit">Show</button>
        </form>
      </div>
      {id ? (
        <One key={`${looks} ${model}`} id={id} model={model} date={route.query.get('at') ?? ''} />
      ) : (
        <Hint title="Enter the student ID that your application sends" command={attemptCommand('ada', model)}>
          You can look up any student whose answers were sent to the cluster. Each lookup is recorded in the
          audit trail.
        </Hint>
      )}
    </WithSkillNames>
  )
}

// recentAnswers is the length of the history that a replica keeps. mostAnswers is the API's limit per
// request.
const recentAnswers = 1_000
const mostAnswers = 20_000

// Every lookup is recorded in the audit trail, so One reloads only at the user's request. The server must
// recompute a long history, so the recent answers are shown until the full history arrives.
function One({ id, model, date }: { id: string; model: string; date: string }) {
  const pathOf = (limit: number) =>
    `${path('students', id)}?${new URLSearchParams({ model, progress: 'true' })}&limit=${limit}`
  const recent = useOnce<Student>(pathOf(recentAnswers))
  const whole = useOnce<Student>(recent.value?.older ? pathOf(mostAnswers) : undefined).value
  return (
    <Loaded live={recent}>
      {(s) =>
        s.answers === 0 ? (
          <Hint
            title={`No answers from ${id}${s.model ? ` for ${s.model.name}` : ''} yet`}
            command={attemptCommand(id, model)}
          >
            {noAnswersMeans}
          </Hint>
        ) : (
          <Known student={whole && (whole.model || !s.model) ? whole : s} path={pathOf(1)} date={date} />
        )
      }
    </Loaded>
  )
}

// Known shows a student's state today, or its forecast for a date. `path` is the student's API path, with a query.
function Known({ student: s, path, date }: { student: Student; path: string; date: string }) {
  const today = useMemo(() => progressOf(s).skills, [s])
  const day = futureDay(date)
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone
  const forecast = useOnce<Student>(day ? `${path}&${new URLSearchParams({ at: date, zone })}` : undefined)
  const show = (then: Student) => {
    const progress = progressOf(then)
    return (
      <>
        <Summary student={then} progress={progress} day={day} />
        {!then.model && <NoModel why={then.why} />}
        <Skills student={s} today={today} skills={progress.skills} day={day} />
      </>
    )
  }
  return (
    <>
      <div class="filter">
        <DateChoice date={date} />
      </div>
      <Loaded live={day ? forecast : { value: s }}>{show}</Loaded>
      <History student={s} skills={today} />
    </>
  )
}
