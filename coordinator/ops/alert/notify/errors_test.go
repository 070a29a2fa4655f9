package notify_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
)

func FuzzParseRetryAfter(f *testing.F) {
	now := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		text, date string
		want       time.Duration
	}{
		{"7", "", 7 * time.Second},
		{"86400", "", notify.MaxRetryAfter},
		{"99999999999999999999999", "", notify.MaxRetryAfter},
		{"-1", "", 0},
		{"soon", "", 0},
		{"Tue, 01 Jan 2030 12:01:00 GMT", "", time.Minute},
		{"Tue, 01 Jan 2030 11:01:00 GMT", "", 0},
		{"Tue, 01 Jan 2030 11:01:00 GMT", "Tue, 01 Jan 2030 11:00:30 GMT", 30 * time.Second},
		{"Fri, 31 Dec 9999 23:59:59 GMT", "", notify.MaxRetryAfter},
	} {
		if got := notify.ParseRetryAfter(http.Header{"Retry-After": {c.text}, "Date": {c.date}}, now); got != c.want {
			f.Errorf("%q at %q: got %v, want %v", c.text, c.date, got, c.want)
		}
		f.Add(c.text, c.date)
	}
	f.Fuzz(func(t *testing.T, text, date string) {
		if got := notify.ParseRetryAfter(http.Header{"Retry-After": {text}, "Date": {date}}, now); got < 0 || got > notify.MaxRetryAfter {
			t.Errorf("got %v, want at most %v", got, notify.MaxRetryAfter)
		}
	})
}

func TestWebhook_OmitsSecretThatResponseQuotes(t *testing.T) {
	for _, response := range []string{
		"%s\r\n\r\n",
		"HTTP/1.1 307 Moved\r\nLocation: http://[%s\r\n\r\n",
		"HTTP/1.1 302 Found\r\nLocation: /login%s\r\n\r\n",
		"HTTP/1.1 404 No %s\r\n\r\n",
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			conn, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			fmt.Fprintf(conn, response, r.URL.Path)
			_ = conn.Close()
		}))
		t.Cleanup(s.Close)
		err := send(t, jobfile.AlertReceiver{Name: "ops", Kind: "webhook", URL: s.URL + "/hunter2"}, notice(alert.Fired))
		if err == nil || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "127.0.0.1") {
			t.Errorf("%q: got %v, want an error without the URL", response, err)
		}
	}
}

func TestEmail_OmitsPasswordThatReplyQuotes(t *testing.T) {
	t.Setenv("MAIL_PASSWORD", "hunter2")
	encode := base64.StdEncoding.EncodeToString
	for _, quoted := range []string{"hunter2", encode([]byte("hunter2")), encode([]byte("\x00joe\x00hunter2"))} {
		got := notify.DescribeMailError(jobfile.AlertReceiver{User: "joe", Secret: "env:MAIL_PASSWORD"}, &textproto.Error{Code: 535, Msg: quoted})
		if !strings.HasSuffix(strings.TrimRight(got, "="), "535 ***") {
			t.Errorf("%s: got %q, want 535 ***", quoted, got)
		}
	}
}
