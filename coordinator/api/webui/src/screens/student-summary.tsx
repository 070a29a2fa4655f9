import { count, plural } from '../lib/format'
import { doneAmong, due, enoughAnswers, type Progress, stuck, tallyOf, withStatus } from '../lib/progress'
import type { Student } from '../lib/types'
import { EstimatedBy, guessMeans, HelpReasons, NextSkill, SkillList } from './student-parts'

interface Props {
  student: Student
  progress: Progress
  day: string // the date of the forecast; empty for today
}

// Summary shows a student's progress, and then the coordinator's advice.
export function Summary({ student: s, progress, day }: Props) {
  const { skills, helpWith } = progress
  const needsHelp = helpWith.length > 0
  const reviews = withStatus(skills, due)
  return (
    <section class={needsHelp ? 'takeaway help' : 'takeaway'}>
      <h2>
        {count(doneAmong(skills).length)} of {plural(skills.length, 'practised skill')} done
        {needsHelp && <strong> · needs help with {plural(helpWith.length, 'skill')}</strong>}
      </h2>
      {needsHelp && <HelpReasons of={progress} />}
      <p>
        {day ? `Skills on ${day}, assuming no practice before then` : 'Skills'}: {tallyOf(skills)}.
        {s.answers < enoughAnswers &&
          ` With only ${plural(s.answers, 'answer')}, it is too early to say whether the student is ${stuck}.`}
        {s.beyond_data && ` The chances are uncertain. ${guessMeans}`}
      </p>
      {reviews.length > 0 && (
        <p>
          Due for review:{' '}
          <strong>
            <SkillList of={reviews} />
          </strong>
        </p>
      )}
      {s.next && (
        <p>
          Suggested next: <NextSkill of={s.next} />
        </p>
      )}
      <p class="dim">
        {plural(s.answers, 'answer')}
        <EstimatedBy models={[s.model]} />
      </p>
    </section>
  )
}
