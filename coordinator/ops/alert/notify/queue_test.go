package notify_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
)

// leader drives one receiver's queue as the alerting loop does.
type leader struct {
	t      *testing.T
	to     notify.Named
	queue  notify.Queue
	alerts []*wire.Alert
	now    int64
	errors map[string]string // by recipient
}

func newLeader(t *testing.T, r jobfile.AlertReceiver, incidents ...string) *leader {
	t.Helper()
	all, err := notify.Open([]jobfile.AlertReceiver{r})
	if err != nil {
		t.Fatal(err)
	}
	l := &leader{t: t, to: all[0], queue: notify.NewQueue(all[0]), now: 60_000, errors: map[string]string{}}
	for k, id := range incidents {
		l.alerts = append(l.alerts, &wire.Alert{
			ID: id, Rule: "r", Status: wire.AlertFiring, Since: int64(k + 1), Notified: map[string]int64{}, Refused: map[string]int64{},
		})
	}
	return l
}

// advance lets time pass, sends the notices that are due, and stores the results.
func (l *leader) advance(passed time.Duration) {
	l.now += passed.Milliseconds()
	l.queue.Sync(alert.Due(alert.DueInput{
		Open: l.alerts, Receivers: []string{l.to.Name}, Recipients: map[string][]string{l.to.Name: l.to.Recipients}, Now: l.now,
		Rules: []jobfile.AlertRule{{Name: "r"}},
	}))
	l.queue.Drain(l.t.Context(), passed)
	for _, n := range l.queue.Settled() {
		a := l.alerts[slices.IndexFunc(l.alerts, func(a *wire.Alert) bool { return a.ID == n.ID })]
		if n.Refused {
			a.Refused[n.Receiver] = n.At
		} else {
			a.Notified[n.Receiver] = n.At
		}
		l.queue.Stored(n)
	}
	for _, e := range l.queue.TakeErrors() {
		l.errors[e.Recipient] = e.Error
	}
}

const (
	ann = "ann@example.org"
	joe = "joe@example.org"
	zoe = "zoe@example.org"
)

func teamOf(m *mailbox) jobfile.AlertReceiver {
	return jobfile.AlertReceiver{
		Name: "team", Kind: "email", Server: m.addr, NoTLS: true, From: "c@example.org", To: []string{ann, "Joe <" + joe + ">", zoe, ann},
	}
}

func TestQueue_MailsAcceptedRecipientsOnce(t *testing.T) {
	for reply, lateMails := range map[string]int{
		"550 5.1.1 unknown": 0, "452 4.2.2 mailbox full": 2, "421 closing": 2, "554 5.7.1 access denied": 2, "550 relay not permitted": 2,
	} {
		t.Run(reply, func(t *testing.T) {
			m := newMailbox(t, listen(t), "PLAIN", "")
			m.refuse(map[string]string{joe: reply})
			l := newLeader(t, teamOf(m), "a")
			expect := func(want map[string]int) {
				t.Helper()
				if d := cmp.Diff(want, m.store()); d != "" {
					t.Fatal(d)
				}
			}
			l.advance(0)
			l.advance(5 * time.Minute)
			l.queue = notify.NewQueue(l.to) // a new leader
			l.advance(time.Second)
			expect(map[string]int{ann: 1, zoe: 1})

			l.alerts[0].Status = wire.AlertResolved
			l.alerts[0].Ended = l.now + 1
			l.advance(time.Second)
			expect(map[string]int{ann: 2, zoe: 2})
			if got := l.errors[joe]; !strings.Contains(got, joe) || !strings.Contains(got, reply) || l.errors[ann]+l.errors[""] != "" {
				t.Errorf("got the errors %q, want only %q for %s", l.errors, reply, joe)
			}

			m.refuse(nil)
			for range 3 {
				l.advance(5 * time.Minute)
			}
			if got := m.store(); got[ann] != 2 || got[joe] != lateMails || (l.errors[joe] == "") != (lateMails > 0) {
				t.Errorf("got %v and the errors %q, want %d late emails for %s", got, l.errors, lateMails, joe)
			}
		})
	}
}

func TestQueue_SendsOneMailToAllRecipients(t *testing.T) {
	m := newMailbox(t, listen(t), "PLAIN", "")
	l := newLeader(t, teamOf(m), "a")
	l.advance(0)
	if d := cmp.Diff(map[string]int64{"team": l.now}, l.alerts[0].Notified); d != "" || len(m.mails) != 1 {
		t.Errorf("got %d emails, want 1; %s", len(m.mails), d)
	}
}

func TestQueue_RetriesMailOnlyAfterTemporaryRefusal(t *testing.T) {
	for code, want := range map[string]int{"451 4.7.1": 1, "554 5.7.1": 0} {
		m := newMailbox(t, listen(t), "PLAIN", "")
		m.refuse(map[string]string{".": code + " the word pupil-7 is spam"})
		l := newLeader(t, teamOf(m), "a")
		l.advance(0)
		if got := l.errors[""]; !strings.HasSuffix(got, code) {
			t.Errorf("got the error %q, want it to end with %s", got, code)
		}
		m.refuse(nil)
		l.advance(5 * time.Minute)
		if got := m.store()[zoe]; got != want {
			t.Errorf("%s: got %d emails, want %d", code, got, want)
		}
	}
}

// refusingHook starts a webhook that fails its first request. The returned function lists the incidents of all requests.
func refusingHook(t *testing.T, status int, retryAfter string) (r jobfile.AlertReceiver, requests func() string) {
	t.Helper()
	var mu sync.Mutex
	seen := ""
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m notify.Message
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		if seen == "" {
			w.Header().Set("Retry-After", retryAfter)
			w.WriteHeader(status)
		}
		seen += m.Alert.ID
	}))
	t.Cleanup(s.Close)
	return jobfile.AlertReceiver{Name: "hook", Kind: "webhook", URL: s.URL}, func() string {
		mu.Lock()
		defer mu.Unlock()
		return seen
	}
}

func TestQueue_RetriesByStatus(t *testing.T) {
	for status, want := range map[int]string{400: "ab", 410: "aba", 413: "ab", 403: "aba", 404: "aba", 500: "aba", 429: "aab", 503: "aab"} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			hook, requests := refusingHook(t, status, "")
			l := newLeader(t, hook, "a", "b")
			for range 3 {
				l.advance(5 * time.Minute)
			}
			if got := requests(); got != want || l.errors[""] != "" {
				t.Errorf("got the requests %q and the errors %q, want %q and no error", got, l.errors, want)
			}
			if a := l.alerts[0]; (a.Refused["hook"] != 0) != (want == "ab") || len(a.Refused)+len(a.Notified) != 1 {
				t.Errorf("got refused %v and notified %v", a.Refused, a.Notified)
			}
		})
	}
}

func TestQueue_HonoursRetryAfter(t *testing.T) {
	hook, requests := refusingHook(t, http.StatusRequestEntityTooLarge, "600")
	l := newLeader(t, hook, "a", "b")
	l.advance(0)
	l.advance(6 * time.Minute)
	if got := requests(); got != "a" {
		t.Errorf("got the requests %q during the pause, want a", got)
	}
	l.advance(4 * time.Minute)
	if got := requests(); got != "aab" {
		t.Errorf("got the requests %q, want aab", got)
	}
}
