import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { download, read, write } from './api'

vi.mock('./token', () => ({ bearer: () => ({}), forgetToken: () => {} }))

beforeEach(() => {
  vi.useFakeTimers()
  // The fake timers do not cover AbortSignal.timeout.
  vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
    const timeout = new AbortController()
    setTimeout(() => timeout.abort(), ms)
    return timeout.signal
  })
})

afterEach(async () => {
  await vi.advanceTimersByTimeAsync(60_000) // lets the probes end
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllGlobals()
})

test('a write that was shed is retried after Retry-After', async () => {
  const shed = new Response('{"code":"too_many"}', { status: 429, headers: { 'Retry-After': '1' } })
  const fetch = vi.fn().mockResolvedValueOnce(shed).mockResolvedValueOnce(new Response('7'))
  vi.stubGlobal('fetch', fetch)
  const result = write<number>('/v1/jobs')
  await vi.advanceTimersByTimeAsync(999)
  expect(fetch).toHaveBeenCalledTimes(1)
  await vi.runAllTimersAsync()
  expect(await result).toBe(7)
})

const never = 1e9

// respondAfter stubs a coordinator that responds to probes after probeMs. It sends the headers of other responses after
// headersMs, and their bodies after a further bodyMs.
function respondAfter(probeMs: number, headersMs: number, bodyMs = 0) {
  const fetch = vi.fn(async (url: string, { signal }: RequestInit) => {
    const wait = (ms: number) =>
      new Promise((done, fail) => {
        setTimeout(done, ms)
        signal?.addEventListener('abort', () => fail(signal.reason))
      })
    await wait(url === '/live' ? probeMs : headersMs)
    const body = () => wait(bodyMs).then(() => 7)
    return { ok: true, headers: new Headers(), json: body, blob: body }
  })
  vi.stubGlobal('fetch', fetch)
  return fetch
}

// outcomeAfter returns 'done', 'pending' or the error code of a request after a time.
async function outcomeAfter(ms: number, request: Promise<unknown>): Promise<string> {
  let outcome = 'pending'
  request.then(
    () => (outcome = 'done'),
    (err) => (outcome = err.code),
  )
  await vi.advanceTimersByTimeAsync(ms)
  return outcome
}

const requests = Object.entries({ read, write, download }) as [string, (path: string) => Promise<unknown>][]

test.each(requests)('a %s fails if the coordinator is frozen', async (_, send) => {
  respondAfter(never, never)
  expect(await outcomeAfter(20_000, send('/v1/jobs'))).toBe('unreachable')
})

test.each(requests)('a %s fails if the coordinator freezes within the body', async (_, send) => {
  respondAfter(never, 0, never)
  expect(await outcomeAfter(20_000, send('/v1/jobs'))).toBe('unreachable')
})

test.each(requests)('a slow %s succeeds, even if the probes wait for a connection', async (_, send) => {
  respondAfter(10_000, 90_000)
  expect(await outcomeAfter(91_000, send('/v1/jobs'))).toBe('done')
})

test('only a download has no time limit while the probes succeed', async () => {
  respondAfter(0, 0, 600_000)
  expect(await outcomeAfter(121_000, read('/v1/jobs'))).toBe('unreachable')
  expect(await outcomeAfter(601_000, download('/v1/jobs'))).toBe('done')
})

test('a page without pending requests sends no probes', async () => {
  const fetch = respondAfter(0, 100)
  await outcomeAfter(60_000, read('/v1/jobs'))
  expect(fetch).toHaveBeenCalledTimes(1)
})
