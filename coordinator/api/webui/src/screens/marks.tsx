import { path, write } from '../lib/api'
import { mayChange, usePerson } from '../lib/session'
import type { Marked } from '../lib/types'
import { Act } from '../ui/act'
import { Ask } from '../ui/ask'

export function nicknameOf(run: Marked): string {
  return run.nickname ?? run.id
}

// Star shows whether a run is starred. Whoever may change the job can toggle the star.
export function Star({ run }: { run: Marked }) {
  const starred = run.marks?.starred ?? false
  if (!mayChange(usePerson(), run)) {
    return starred ? (
      <span class="star" role="img" aria-label="starred">
        ★
      </span>
    ) : null
  }
  const toggle = () => write(path('jobs', run.id, 'marks'), { starred: !starred })
  return (
    <Act class="star" label={`Star ${nicknameOf(run)}`} pressed={starred} run={toggle}>
      {starred ? '★' : '☆'}
    </Act>
  )
}

// EditMarks lets the user name a run and write a note on it.
export function EditMarks({ run }: { run: Marked }) {
  if (!mayChange(usePerson(), run)) return null
  return (
    <Ask
      label="Note"
      confirm="Save"
      of={`on ${nicknameOf(run)}`}
      title={`Nickname and note for ${run.id}`}
      text="Everyone who can view the cluster can read the nickname and the note. Do not include student names."
      fields={[
        { name: 'nickname', label: 'Nickname', value: nicknameOf(run), optional: true },
        { name: 'note', label: 'Note', type: 'lines', value: run.marks?.note, optional: true },
      ]}
      run={({ nickname, note }) =>
        write(path('jobs', run.id, 'marks'), { note, ...(nickname !== nicknameOf(run) && { nickname }) })
      }
    />
  )
}
