package notify_test

import (
	"net/http"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
)

func TestSanitizeText_KeepsOnlyVisibleText(t *testing.T) {
	const persian = "\u0645\u06cc\u200c\u0631\u0648\u0645"
	for text, want := range map[string]string{
		"a\r\nb\x1b[2J\x00\x7f": "a  b [2J  ", "a\u0085\u009b\u2028\u2029b": "a    b", "a\u202e\u2066\u200f\u061c\ufeffb": "ab",
		"a\xff": "a\ufffd", persian: persian,
	} {
		if got := notify.SanitizeText(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestSend_RemovesControlCharacters(t *testing.T) {
	const name = "x\r\nBcc:\x1b\u202ey"
	n := notice(alert.Fired)
	a := &n.Alert
	for _, text := range []*string{&a.Rule, &a.Text, &a.By, &a.Note} {
		*text = name
	}
	a.Labels = map[string]string{"job": name}
	a.Notified = map[string]int64{"x\u202ey": 1, "team " + ann: 1}
	url, bodies := posts(t, http.StatusOK)
	m := newMailbox(t, listen(t), "PLAIN", "")
	for _, c := range []struct {
		receiver jobfile.AlertReceiver
		sent     chan string
		names    int
	}{
		{jobfile.AlertReceiver{Name: name, Kind: "webhook", URL: url}, bodies, 6},
		{jobfile.AlertReceiver{Kind: "slack", URL: url}, bodies, 2},
		{teamOf(m), m.mails, 2},
	} {
		if err := send(t, c.receiver, n); err != nil {
			t.Fatal(err)
		}
		got := <-c.sent
		if strings.Count(got, "x  Bcc: y") != c.names || strings.Contains(got, "\u202e") || strings.Contains(got, "team "+ann) {
			t.Errorf("%s: got %q, want %d sanitized names", c.receiver.Kind, got, c.names)
		}
	}
	if a.Labels["job"] != name {
		t.Error("the incident's own labels were changed")
	}
}
