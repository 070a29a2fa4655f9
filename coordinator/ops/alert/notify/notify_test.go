package notify_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/envtest"
)

func TestMain(m *testing.M) {
	envtest.Clear()
	goleak.VerifyTestMain(m)
}

func notice(kind alert.Kind) alert.Notice {
	return alert.Notice{Kind: kind, At: 5, Alert: wire.Alert{
		ID: "al-1", Rule: "worker-lost", Status: wire.AlertFiring, Labels: map[string]string{"worker": "w<1>"},
		Text: "worker w<1> is lost & gone. Start it again", Count: 3, Since: 1_700_000_000_000,
	}}
}

// posts starts a server that records the posted bodies and responds with a fixed status.
func posts(t *testing.T, status int) (url string, bodies chan string) {
	t.Helper()
	bodies = make(chan string, 10)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, err := io.ReadAll(r.Body)
		private := r.Header.Get("Authorization") + r.Header.Get("Referer") // these headers must not leak to the target of a redirect
		if err != nil || r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" || private != "" {
			t.Errorf("%s %s: %v", r.Method, r.Header, err)
		}
		bodies <- string(text)
		w.WriteHeader(status)
		fmt.Fprint(w, "hunter2")
	}))
	t.Cleanup(s.Close)
	return s.URL, bodies
}

// send opens one receiver and sends it a notice.
func send(t *testing.T, r jobfile.AlertReceiver, n alert.Notice) error {
	t.Helper()
	all, err := notify.Open([]jobfile.AlertReceiver{r})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	n.Recipients = all[0].Recipients
	return all[0].Send(ctx, n)
}

func TestWebhook_PostsIncident(t *testing.T) {
	url, bodies := posts(t, http.StatusNoContent)
	n := notice(alert.Fired)
	if err := send(t, jobfile.AlertReceiver{Name: "ops", Kind: "webhook", URL: url}, n); err != nil {
		t.Fatal(err)
	}
	var got notify.Message
	if err := json.Unmarshal([]byte(<-bodies), &got); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(notify.Message{Version: 1, Kind: "firing", Receiver: "ops", Alert: n.Alert}, got); d != "" {
		t.Error(d)
	}
}

func TestSlack_PostsTextMessage(t *testing.T) {
	url, bodies := posts(t, http.StatusOK)
	t.Setenv("SLACK_URL", url)
	n := notice(alert.Resolved)
	n.Alert.Ended = 1_700_000_060_000
	if err := send(t, jobfile.AlertReceiver{Name: "chat", Kind: "slack", URL: "env:SLACK_URL"}, n); err != nil {
		t.Fatal(err)
	}
	var got map[string]string
	if err := json.Unmarshal([]byte(<-bodies), &got); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"text": "*[resolved] worker-lost (3)*\nworker w&lt;1&gt; is lost &amp; gone. Start it again\n\n" +
		"since 2023-11-14 22:13:20 UTC\nresolved at 2023-11-14 22:14:20 UTC"}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

// moved starts a server that redirects to another address with the given status.
func moved(t *testing.T, status int, to string) string {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", to)
		w.WriteHeader(status)
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func TestWebhook_RepeatsPOSTAfterRedirect(t *testing.T) {
	for _, status := range []int{http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusPermanentRedirect} {
		url, bodies := posts(t, http.StatusOK)
		user := strings.Replace(moved(t, status, url+"/hook"), "http://", "http://joe:hunter2@", 1)
		if err := send(t, jobfile.AlertReceiver{Name: "ops", Kind: "webhook", URL: user}, notice(alert.Fired)); err != nil {
			t.Fatalf("%d: %v", status, err)
		}
		var got notify.Message
		if err := json.Unmarshal([]byte(<-bodies), &got); err != nil || got.Alert.ID != "al-1" {
			t.Errorf("%d: %+v, %v", status, got, err)
		}
	}
}

func TestWebhook_FailsOn302And303Redirects(t *testing.T) {
	url, bodies := posts(t, http.StatusOK)
	for _, status := range []int{http.StatusFound, http.StatusSeeOther} {
		err := send(t, jobfile.AlertReceiver{Name: "ops", Kind: "webhook", URL: moved(t, status, url+"/login/hunter2")}, notice(alert.Fired))
		if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("status %d and a redirect to %s,", status, url)) || len(bodies) > 0 {
			t.Errorf("%d: %v, and %d posts", status, err, len(bodies))
		}
	}
}

func TestWebhook_LimitsRedirects(t *testing.T) {
	err := send(t, jobfile.AlertReceiver{Name: "ops", Kind: "webhook", URL: moved(t, http.StatusMovedPermanently, "/again")}, notice(alert.Fired))
	if err == nil || !strings.Contains(err.Error(), "redirected more than 5 times") {
		t.Errorf("got %v", err)
	}
}

func TestSend_OmitsSecretsFromErrors(t *testing.T) {
	refusing, _ := posts(t, http.StatusForbidden)
	file := filepath.Join(t.TempDir(), "url")
	closed := httptest.NewServer(nil)
	closed.Close()
	for name, url := range map[string]string{
		"responded with status 403": refusing + "/hunter2", "connection refused": closed.URL + "/hunter2",
		"the URL is invalid": "http://hunter2 \x7f", "unsupported protocol": "hunter2://x",
	} {
		if err := os.WriteFile(file, []byte(url+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		err := send(t, jobfile.AlertReceiver{Name: "chat", Kind: "slack", URL: "file:" + file}, notice(alert.Fired))
		if err == nil || !strings.Contains(err.Error(), name) && name != "unsupported protocol" || strings.Contains(err.Error(), "/hunter2") || strings.Contains(err.Error(), "hunter2:") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestOpen_ReportsMissingSecrets(t *testing.T) {
	t.Setenv("EMPTY", "")
	_, err := notify.Open([]jobfile.AlertReceiver{
		{Name: "a", Kind: "slack", URL: "env:EMPTY"},
		{Name: "b", Kind: "email", Secret: "file:/nowhere/at/all"},
	})
	if err == nil || !strings.Contains(err.Error(), "alerts.receivers[0].url: env:EMPTY: the environment of this coordinator has no EMPTY") ||
		!strings.Contains(err.Error(), "alerts.receivers[1].password: file:/nowhere/at/all") {
		t.Errorf("got %v", err)
	}
}

func TestOpen_SucceedsWhileVaultIsDown(t *testing.T) {
	closed := httptest.NewServer(nil)
	closed.Close()
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("hunter2"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("VAULT_ADDR", closed.URL)
	t.Setenv("VAULT_TOKEN_FILE", token)
	receiver := jobfile.AlertReceiver{Name: "chat", Kind: "slack", URL: "vault:secret/slack#url"}
	if _, err := notify.Open([]jobfile.AlertReceiver{receiver}); err != nil {
		t.Error(err)
	}
	if err := send(t, receiver, notice(alert.Fired)); err == nil || !strings.Contains(err.Error(), "vault:secret/slack#url: the Vault server is not available") {
		t.Errorf("a notice meanwhile: %v", err)
	}
}

// fickle is a receiver that fails a number of times before it accepts notices.
type fickle struct {
	mu    sync.Mutex
	fails int
	hang  bool
	got   []string
}

func (f *fickle) Send(ctx context.Context, n alert.Notice) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.hang {
		<-ctx.Done()
		return ctx.Err()
	}
	if f.fails > 0 {
		f.fails--
		return errors.New("not now")
	}
	f.got = append(f.got, n.Alert.ID+" "+string(n.Kind))
	return nil
}

func (f *fickle) taken() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return append([]string{}, f.got...)
}

func TestNotifier_RetriesAndIsolatesHangingReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		good, bad := &fickle{fails: 3}, &fickle{hang: true}
		c := notify.Start(ctx, []notify.Named{{Receiver: good, Name: "good"}, {Receiver: bad, Name: "bad"}}, slog.New(slog.DiscardHandler))
		due := func(id string, kind alert.Kind, after int64) []alert.Notice {
			var all []alert.Notice
			for _, r := range []string{"good", "bad"} {
				n := notice(kind)
				n.Receiver, n.Alert.ID, n.After, n.At = r, id, after, time.Now().UnixMilli()
				all = append(all, n)
			}
			return all
		}
		for range 6 { // a leader calls Sync every second
			c.Sync(due("one", alert.Fired, 0))
			<-time.After(time.Second)
		}
		if got := good.taken(); len(got) != 0 {
			t.Errorf("%v before the pauses of 1, 2 and 4 s", got)
		}
		for range 4 {
			c.Sync(due("one", alert.Fired, 0))
			<-time.After(time.Second)
		}
		if d := cmp.Diff([]string{"one firing"}, good.taken()); d != "" {
			t.Errorf("decided before it was told, and told again: %s", d)
		}
		told := c.Settled()
		if len(told) != 1 || told[0].Receiver != "good" || told[0].ID != "one" {
			t.Fatalf("told %v", told)
		}
		at := told[0].At
		c.Sync(due("one", alert.Resolved, at))
		c.Stored(wire.DeliveredNotice{ID: "one", Receiver: "good", At: at})
		<-time.After(time.Second)
		if d := cmp.Diff([]string{"one firing", "one resolved"}, good.taken()); d != "" {
			t.Error(d)
		}
		c.Sync(nil) // this node has lost the leadership
		<-time.After(time.Hour)
		if d := cmp.Diff([]string{"one firing", "one resolved"}, good.taken()); d != "" {
			t.Error(d)
		}
		held := due("two", alert.Resolved, 0)
		held[0].Held = true
		c.Sync(held[:1])
		if got := c.Settled(); !slices.Contains(got, wire.DeliveredNotice{ID: "two", Receiver: "good", At: held[0].At}) {
			t.Errorf("the silenced notice is missing from %v", got)
		}
		cancel()
		c.Wait()
	})
}
