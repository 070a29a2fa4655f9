import { afterEach, expect, test, vi } from 'vitest'
import { write } from './api'

vi.mock('./token', () => ({ bearer: () => ({}), forgetToken: () => {} }))

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

test('a write that was shed is retried after Retry-After', async () => {
  vi.useFakeTimers()
  const shed = new Response('{"code":"too_many"}', { status: 429, headers: { 'Retry-After': '1' } })
  const fetch = vi.fn().mockResolvedValueOnce(shed).mockResolvedValueOnce(new Response('7'))
  vi.stubGlobal('fetch', fetch)
  const result = write<number>('/v1/jobs')
  await vi.advanceTimersByTimeAsync(999)
  expect(fetch).toHaveBeenCalledTimes(1)
  await vi.runAllTimersAsync()
  expect(await result).toBe(7)
})
