package timeparse

import "testing"

func FuzzISOTimesAreReadAsAllOthers(f *testing.F) {
	for _, text := range []string{"2024-02-29 23:59:59", "2024-13-01T24:00:00.5Z", "2024-01-02 03:04:05 pm", "2024-01-02T03:04:05,25-01:30", "2024-01-02 03:04:056"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		short, long := dateTimeParser{rest: text}, dateTimeParser{rest: text}
		if !short.takeISO() {
			return
		}
		short.parseFraction()
		short.parseAfterSeconds()
		long.parseDate(UnknownOrder)
		if long.parseClock(); short != long {
			t.Errorf("%q: %+v, want %+v", text, short, long)
		}
	})
}
