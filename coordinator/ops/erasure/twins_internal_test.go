package erasure

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestCertificate_WaitsForTheModelUnderEverySpellingOfTheID(t *testing.T) {
	t.Parallel()
	const invisible = "pupil-0\u200b"
	for name, requests := range map[string][]string{
		"one request":   {invisible},
		"later request": {"pupil-0", invisible},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCalendar(t, 3)
			c.promoteRun("first")
			for _, student := range requests {
				c.apply(wire.CmdForgetStudents, c.command(student))
				c.advance(0)
			}
			erasures := c.State.Read().ErasureSummary(nil)
			if got := len(erasures.FinishedAfter(0)); got != 2 {
				t.Fatalf("got %d finished erasures, want 2", got)
			}
			if got := len(erasures.Uncertified); got != 2 {
				t.Errorf("%d certificates wait for the production version, want 2", got)
			}
		})
	}
}
