package state_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestPutAlerts_StoresErrorsAndRefusalsFromFeatureLevel(t *testing.T) {
	for level, want := range map[int]int{featurelevel.ReceiverErrors - 1: 0, featurelevel.ReceiverErrors: 1} {
		l := newLog(t)
		l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
		l.putAlert(incident("a"))
		l.must(wire.CmdPutAlerts, wire.PutAlerts{
			Told:           []wire.DeliveredNotice{{ID: "a", Receiver: "x", At: 9, Refused: true}},
			ReceiverErrors: []wire.ReceiverError{{Receiver: "x", Error: "400"}, {Receiver: "x", Recipient: "ann", Error: "550"}},
		})
		l.must(wire.CmdPutAlerts, wire.PutAlerts{ReceiverErrors: []wire.ReceiverError{{Receiver: "x"}, {Receiver: "unknown"}}})
		if got := l.s.Read().ReceiverErrors(nil); len(got) != want {
			t.Errorf("level %d: got %v, want %d errors", level, got, want)
		}
		resolved := incident("a")
		resolved.Status = wire.AlertResolved
		l.putAlert(resolved)
		if a := l.alert("a"); len(a.Refused) != want || len(a.Notified) != 1-want || a.Ended != 10 {
			t.Errorf("level %d: got %+v, want %d refusals and an end after the notice", level, a, want)
		}
	}
}
