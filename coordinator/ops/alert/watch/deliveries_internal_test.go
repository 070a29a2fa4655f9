package watch

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
)

func TestErrorChanges_UpdatesAndDeletesStoredErrors(t *testing.T) {
	t.Parallel()
	type list = []wire.ReceiverError
	receivers := []notify.Named{{Name: "team", Recipients: []string{"ann"}}}
	failure := wire.ReceiverError{Receiver: "team", Recipient: "ann", Error: "550", At: 1}
	success := wire.ReceiverError{Receiver: "team", Recipient: "ann"}
	for name, c := range map[string]struct{ stored, results, want list }{
		"new error":         {nil, list{success, failure}, list{failure}},
		"stored error":      {list{failure}, list{failure}, nil},
		"new leader":        {list{failure}, nil, nil},
		"recovery":          {list{failure}, list{failure, success}, list{success}},
		"success":           {nil, list{success}, nil},
		"other recipient":   {list{failure}, list{{Receiver: "team"}}, nil},
		"removed recipient": {list{{Receiver: "team", Recipient: "joe", Error: "550"}}, nil, list{{Receiver: "team", Recipient: "joe"}}},
		"removed receiver":  {list{{Receiver: "chat", Error: "404"}}, nil, list{{Receiver: "chat"}}},
	} {
		if d := cmp.Diff(c.want, errorChanges(c.stored, c.results, receivers)); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestPausedReceivers_HonoursPlausibleRetryAfter(t *testing.T) {
	t.Parallel()
	const now = 1000
	got := pausedReceivers([]wire.ReceiverError{
		{Receiver: "waiting", RetryAt: now + 1},
		{Receiver: "ready", RetryAt: now},
		{Receiver: "wrong clock", RetryAt: now + 1 + notify.MaxRetryAfter.Milliseconds()},
	}, now)
	if d := cmp.Diff(map[string]bool{"waiting": true}, got); d != "" {
		t.Error(d)
	}
}
