package cron

import "time"

// DaysBefore returns the time that is a number of calendar days before the given time, by the wall clock of the
// expression's zone. The zero Line uses UTC.
//
// Counting calendar days keeps the data windows of consecutive runs adjacent even across a clock change, when a week
// has 167 or 169 hours. If a clock change delayed a run by skipping its scheduled time, the days are counted from that
// scheduled time.
func (l Line) DaysBefore(at int64, days int) int64 {
	if l.zone == nil {
		l.zone = time.UTC
	}
	t := time.UnixMilli(at).In(l.zone)
	w := wallClock(t)
	if start, _ := t.ZoneBounds(); l.fields != nil && l.wall && t.Equal(start) {
		last := wallClock(start.Add(-time.Second)) // the clock reading just before the jump
		if meant := l.match(last); !meant.IsZero() && meant.Before(w) {
			w = meant
		}
	}
	return l.first(w.AddDate(0, 0, -days)).UnixMilli()
}

// LosesTime reports whether two consecutive runs are more than span apart only because the clock is set back between
// them. Data windows of length span would then leave a gap. It checks the runs in the year after the given time.
func (l Line) LosesTime(after int64, span time.Duration) bool {
	end := time.UnixMilli(after).AddDate(1, 0, 0).UnixMilli()
	for at, next := l.Next(after), int64(0); at != 0 && at < end; at = next {
		next = l.Next(at)
		if next == 0 {
			return false
		}
		from := time.UnixMilli(at).In(l.zone)
		to := time.UnixMilli(next).In(l.zone)
		if to.Sub(from) > span && wallClock(to).Sub(wallClock(from)) <= span {
			return true
		}
	}
	return false
}
