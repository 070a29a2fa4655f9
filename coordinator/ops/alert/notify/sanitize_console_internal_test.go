package notify

import (
	"context"
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
)

type textRecorder struct {
	Receiver
	text string
}

func (r *textRecorder) Send(_ context.Context, n alert.Notice) error {
	r.text = n.Alert.Text
	return nil
}

func TestSanitizer_CutsConsoleOutput(t *testing.T) {
	t.Parallel()
	var sent textRecorder
	s := sanitizer{&sent}
	if err := s.Send(t.Context(), alert.Notice{Alert: wire.Alert{Text: "exec: sh: exit code 3: grace"}}); err != nil {
		t.Fatal(err)
	}
	if want := "exec: sh: exit code 3" + privacy.LogHint; sent.text != want {
		t.Errorf("text = %q, want %q", sent.text, want)
	}
}
