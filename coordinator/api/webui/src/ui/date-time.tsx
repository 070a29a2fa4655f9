import { moment } from '../lib/format'

// DateTime shows a time to the minute.
export function DateTime({ ms }: { ms: number }) {
  const [date, time] = moment(ms).split(' ')
  return (
    <time title={moment(ms)}>
      {date} <small class="dim">{time?.slice(0, 5)}</small>
    </time>
  )
}
