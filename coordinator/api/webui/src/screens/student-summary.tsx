import { plural } from '../lib/format'
import {
  enoughAnswers,
  type Focus,
  focusOf,
  type Progress,
  stuck,
  suggestionOf,
  tallyOf,
} from '../lib/progress'
import { useSkillName } from '../lib/skill-names'
import type { Student } from '../lib/types'
import { EstimatedBy, guessMeans, HelpReasons, listOf } from './student-parts'

const headlines: Record<Focus['kind'], string> = {
  help: 'Needs help with',
  review: 'Due for review:',
  practice: 'Still learning:',
  none: 'All practised skills are learned',
}

interface Props {
  student: Student
  progress: Progress
  day: string // the date of the forecast; empty for today
}

// Summary says what a student needs most, and what to do next.
export function Summary({ student: s, progress, day }: Props) {
  const nameOf = useSkillName()
  const focus = focusOf(progress)
  const suggested = suggestionOf(progress, s.next?.skill)
  const status = progress.skills.find((k) => k.name === suggested)?.status ?? 'not practised yet'
  const names = focus.skills.map((k) => nameOf(k.name))
  return (
    <section class={`takeaway ${focus.kind}`}>
      <h2>
        {headlines[focus.kind]} <strong>{listOf(names, '; ')}</strong>
      </h2>
      {focus.kind === 'help' && <HelpReasons of={progress} />}
      <p>
        {day && `On ${day}, assuming no practice before then. `}
        Of {plural(progress.skills.length, 'practised skill')}: {tallyOf(progress.skills)}.
        {focus.kind === 'review' && ' The student may have forgotten the skills that are due.'}
        {s.answers < enoughAnswers &&
          ` With only ${plural(s.answers, 'answer')}, it is too early to say whether the student is ${stuck}.`}
        {s.beyond_data && ` The chances are uncertain. ${guessMeans}`}
      </p>
      {suggested && (
        <p>
          Suggested next: <strong>{nameOf(suggested)}</strong> ({status})
        </p>
      )}
      <p class="dim">
        {plural(s.answers, 'answer')}
        <EstimatedBy models={[s.model]} />
      </p>
    </section>
  )
}
