import { count, percent, plural } from '../lib/format'
import type { JobResult, MasteryResult } from '../lib/types'
import { State } from '../ui/state'

// outcomeOf compares the test result of a mastery target with the target.
export function outcomeOf(m: MasteryResult): { state: string; text: string } {
  if (!m.from?.some((threshold) => threshold > 0)) return { state: 'warned', text: 'no threshold fits' }
  if (m.test_answers === 0) return { state: 'warned', text: 'not tested' }
  if (m.test_correct / m.test_answers < m.right) return { state: 'warned', text: 'below the target' }
  return { state: 'passed', text: 'target met' }
}

// MasteryTarget shows how many correct answers the status "learned" promises, and how many the test found.
export function MasteryTarget({ result, of }: { result: JobResult; of?: string }) {
  const m = result.mastered
  if (!m) return null
  return (
    <section>
      <h2>Mastery target{of && ` of ${of}`}</h2>
      <Figures of={m} />
    </section>
  )
}

function Figures({ of: m }: { of: MasteryResult }) {
  const { state, text } = outcomeOf(m)
  return (
    <>
      <p class="figures">
        <span>
          <strong>{percent(m.right, 1)}</strong> target
        </span>
        {m.test_answers > 0 && (
          <span>
            <strong>{percent(m.test_correct / m.test_answers, 1)}</strong> in the test
          </span>
        )}
        <State of={state} text={text} />
      </p>
      <p class="dim">
        The target is the fraction of correct answers to the next three questions on a mastered skill.{' '}
        {m.test_answers > 0
          ? `The test checked ${count(m.test_answers)} answers of ${plural(m.test_students, 'held-out student')}.`
          : 'The test found no such answers to check.'}
      </p>
    </>
  )
}
