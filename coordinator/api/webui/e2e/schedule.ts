// The tests use the real clock, so their schedules fire in the hour (UTC) that is furthest from now.
export const distantHour = (new Date().getUTCHours() + 12) % 24

// daily is a cron expression for that hour.
export const daily = `0 ${distantHour} * * *`
