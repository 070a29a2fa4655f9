import { count } from '../lib/format'
import type { Evaluation } from '../lib/types'

// OverlapNote says when the comparison with production does not cover all test students.
export function OverlapNote({ of: { overlap: o } }: { of: Evaluation }) {
  if (!o) return null
  return (
    <p class="note">
      {o.compared
        ? `The mask key or the split has changed. The comparison with production uses only the ${count(o.compared)} of ${count(o.students)} test students that neither model was trained on.`
        : 'This model was not compared with production, which may have been trained on the test students.'}
    </p>
  )
}
