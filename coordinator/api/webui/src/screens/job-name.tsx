import { link } from '../lib/route'
import { Clamp, Name } from '../ui/clamp'

// JobName names a job in a list: its ID, which links to the job, and then its nickname.
export function JobName({ id, nickname }: { id: string; nickname: string | undefined }) {
  return (
    <div class="job-names">
      <Name of={id} href={link(['jobs', id])} />{' '}
      <span class="nickname">
        <Clamp>{nickname}</Clamp>
      </span>
    </div>
  )
}
