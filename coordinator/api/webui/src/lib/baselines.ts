import { signed } from './format'
import type { Evaluation } from './types'

// A confidence interval is unreliable with fewer students.
const minIntervalStudents = 10

// gainsOf compares a model with the logistic regression and then with production, as the CLI does. Nearly any
// model easily beats the per-skill mean, so that baseline appears only if no other is available.
export function gainsOf(e: Evaluation): string {
  const gain = (fraction: number) => `${signed(100 * fraction, 2)} %`
  const hasFewStudents = e.students !== undefined && e.students < minIntervalStudents
  const interval = hasFewStudents ? '' : ` (95 % CI: ${gain(e.gain_low)} to ${gain(e.gain_high)})`
  const withInterval = (against: string) => `${gain(e.gain)} against ${against}${interval}`
  const gains = [
    e.logistic?.auc && `${gain(e.of.auc / e.logistic.auc - 1)} against the logistic regression`,
    e.baseline_weights &&
      e.overlap?.compared !== 0 &&
      withInterval(e.against_starter ? 'the starter' : 'production'),
  ]
  return gains.filter(Boolean).join(', ') || withInterval('the per-skill mean')
}
