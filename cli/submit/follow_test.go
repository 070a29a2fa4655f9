package submit

import (
	"testing"

	"cohort/cli/progress"
	"cohort/cli/session"
	"cohort/cli/terminaltest"
)

func TestDisplay_GetsWidthOfTerminal(t *testing.T) {
	t.Parallel()
	p := &session.Session{Err: &session.Sink{W: terminaltest.OpenTerminal(t, terminaltest.StandardWidth, "")}}
	bars := newDisplay(p).(*progress.Bars)
	bars.End()
	if bars.Width != terminaltest.StandardWidth {
		t.Errorf("width of the bars = %d, want %d", bars.Width, terminaltest.StandardWidth)
	}
	p.Env = map[string]string{"TERM": "dumb"}
	if got := newDisplay(p).(*progress.Plain).Width; got != terminaltest.StandardWidth {
		t.Errorf("width of the plain display = %d, want %d", got, terminaltest.StandardWidth)
	}
}
