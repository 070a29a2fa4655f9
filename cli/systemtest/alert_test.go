package systemtest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

func alertsOf(t *testing.T, url string) (all []wire.AlertView) {
	t.Helper()
	o := cohort(t, "", nil, "alert", "list", "-o", "json", "--addr", url)
	if err := json.Unmarshal([]byte(o.out), &all); err != nil {
		t.Fatalf("%+v: %v", o, err)
	}
	return all
}

// The alert rule for a cluster without workers fires, one webhook is notified and another refuses, and a user
// acknowledges and silences the incident.
func TestAlert_FiresNotifiesWebhookAndIsAcknowledged(t *testing.T) {
	t.Parallel()
	told := make(chan string, 10)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/hunter2" {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		text, _ := io.ReadAll(r.Body)
		told <- string(text)
	}))
	t.Cleanup(hook.Close)
	dir, http := t.TempDir(), porttest.Address(t)
	background(t, "coordinator", "--config", write(t, "c.yaml", "id: c\ndata_dir: "+dir+"/c\nhttp: "+http+
		"\nraft: 127.0.0.1:0\ngossip: "+porttest.Address(t)+"\nstream: "+porttest.Address(t)+"\nalerts:\n  receivers: [{name: hook, kind: webhook, url: '"+hook.URL+
		"'}, {name: picky, kind: webhook, url: '"+hook.URL+"/hunter2'}]\n"+
		"  keep_defaults: false\n  rules: [{name: idle, when: no-workers, for: 1s}]\n"))
	run := func(args ...string) outcome {
		t.Helper()
		return cohort(t, "", []string{"USER=ann"}, append(args, "--addr", http)...)
	}
	poll.Until(t, "the coordinator", func() bool { return run("alert", "list").code == 0 })
	poll.Until(t, "an incident", func() bool { return len(alertsOf(t, http)) > 0 })
	a := alertsOf(t, http)[0]
	var message struct {
		Kind, Receiver string
		Alert          wire.Alert
	}
	select {
	case text := <-told:
		if err := json.Unmarshal([]byte(text), &message); err != nil || message.Kind != "firing" || message.Receiver != "hook" || message.Alert.ID != a.ID {
			t.Errorf("told %s: %v", text, err)
		}
	case <-time.After(time.Minute):
		t.Fatal("nobody was told")
	}
	if o := run("alert", "list", "-q"); o.out != a.ID+"\n" {
		t.Errorf("got %+v", o)
	}
	if o := run("alert", "list"); !strings.Contains(o.out, "idle  firing  1") || !strings.Contains(o.out, "no worker is accepting tasks") {
		t.Errorf("got %+v", o)
	}
	if o := run("alert", "ack", a.ID, "--note", "on it"); o.out != a.ID+" acknowledged\n" {
		t.Errorf("got %+v", o)
	}
	run("alert", "ack", a.ID, "--note", "on it").expect(t, 5, "already acknowledged by ann")
	run("alert", "ack", "al-zz").expect(t, 4, `no alert "al-zz"`)
	run("alert", "show", "al-zz").expect(t, 4, `no alert "al-zz"`)
	poll.Until(t, "the notice is kept", func() bool { return alertsOf(t, http)[0].Notified["hook"] != 0 })
	poll.Until(t, "the refusal is kept", func() bool { return alertsOf(t, http)[0].Refused["picky"] != 0 })
	const refusal = "the receiver responded with status 400"
	poll.Until(t, "the error is kept", func() bool { return strings.Contains(run("alert", "show", a.ID).out, refusal) })
	if o := run("doctor", "--data-dir", dir); !regexp.MustCompile(`receivers +warn .*picky: `+refusal).MatchString(o.out) || strings.Contains(o.out, "hunter2") {
		t.Errorf("got %+v, want a warning without the URL", o)
	}
	if o := run("doctor", "--data-dir", dir); !regexp.MustCompile(`(?s)no-workers +warn.*rules +warn .*job-failed`).MatchString(o.out) || o.code != 0 {
		t.Errorf("got %+v, want warnings of the acknowledged condition and of the missing rules", o)
	}
	if o := run("alert", "test"); o.code != 1 || !regexp.MustCompile(`hook +delivered\s+picky +`+refusal).MatchString(o.out) {
		t.Errorf("got %+v, want one delivery and one refusal", o)
	} else if text := <-told; !strings.Contains(text, "test message") {
		t.Errorf("got %s, want a test message", text)
	}
	scrape(t, "http://"+http+"/metrics", `cohort_alert_receiver_failing{error="`+refusal+`",receiver="picky",recipient=""} 1`)
	for _, part := range []string{"acknowledged", "ann", "on it", "told hook  ", "refused by picky  ", "last error of picky  ", "cohort node undrain NODE"} {
		if o := run("alert", "show", a.ID); !strings.Contains(o.out, part) {
			t.Errorf("show does not say %q: %s", part, o.out)
		}
	}
	o := run("alert", "silence", "idle", "--for", "2h", "--reason", "moving house")
	o.expect(t, 0, "silenced for 2h00m")
	id := strings.TrimSpace(o.out)
	if o := run("alert", "silences"); !strings.Contains(o.out, id+"  idle  -       ") || !strings.Contains(o.out, "ann  moving house") {
		t.Errorf("got %s", o.out)
	}
	if got := alertsOf(t, http)[0]; got.Silence != id || got.By != "ann" {
		t.Errorf("got %+v", got)
	}
	if o := run("alert", "silence", "--end", id); o.out != id+" ended\n" {
		t.Errorf("got %+v", o)
	}
	if o := run("alert", "silences", "-o", "json"); o.out != "[]\n" {
		t.Errorf("got %+v", o)
	}
	if o := run("alert", "silences", "--all", "-q"); o.out != id+"\n" {
		t.Errorf("got %+v", o)
	}
	run("alert", "silence", "--label", "colour=red", "--for", "1h", "--reason", "x").expect(t, 1, `label "colour" is unknown`)
	run("alert", "silence", "--all", "--for", "1000h", "--reason", "x").expect(t, 1, "is 720 hours")
	scrape(t, "http://"+http+"/metrics", `cohort_alerts{rule="idle",status="acknowledged"} 1`, "cohort_raft_leader 1")
}

// Two rules watch one condition. The silenced rule has the shorter delay, so its notification would arrive first.
func TestSilence_StopsWebhookUntilItEnds(t *testing.T) {
	t.Parallel()
	rules := make(chan string, 10)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct{ Alert wire.Alert }
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			t.Errorf("decode the notification: %v", err)
		}
		rules <- message.Alert.Rule
	}))
	t.Cleanup(hook.Close)
	addr := porttest.Address(t)
	background(t, "coordinator", "--config", write(t, "c.yaml", fmt.Sprintf(`id: c
data_dir: %s
http: %s
raft: 127.0.0.1:0
gossip: %s
stream: %s
alerts:
  receivers: [{name: hook, kind: webhook, url: '%s'}]
  keep_defaults: false
  rules: [{name: muted, when: stage-waiting, for: 1s}, {name: loud, when: stage-waiting, for: 3s}]
`, t.TempDir(), addr, porttest.Address(t), porttest.Address(t), hook.URL)))
	run := func(args ...string) outcome {
		t.Helper()
		return cohort(t, "", nil, append(args, "--addr", addr)...)
	}
	expectNotification := func(want string) {
		t.Helper()
		poll.Until(t, "a notification", func() bool { return len(rules) > 0 })
		if got := <-rules; got != want {
			t.Fatalf("got a notification of the rule %q, want %q", got, want)
		}
	}
	poll.Until(t, "the coordinator", func() bool { return run("alert", "list").code == 0 })
	silence := run("alert", "silence", "muted", "--for", "1h", "--reason", "maintenance")
	silence.expect(t, 0, "")
	run("job", "run", "-d", write(t, "job.yaml", "name: waits\nkind: graph\nstages: [{name: a, kind: noop}]\n")).expect(t, 0, "")
	expectNotification("loud")
	run("alert", "silence", "--end", strings.TrimSpace(silence.out)).expect(t, 0, "")
	expectNotification("muted")
}

func scrape(t *testing.T, url string, parts ...string) {
	t.Helper()
	r, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close() //nolint:errcheck // tests
	text, err := io.ReadAll(r.Body)
	if err != nil || r.StatusCode != http.StatusOK {
		t.Fatalf("%s: %d, %v", url, r.StatusCode, err)
	}
	for _, part := range parts {
		if !strings.Contains(string(text), part) {
			t.Errorf("%s does not say %s", url, part)
		}
	}
}

func TestAlertConfig_ReportsInvalidSettings(t *testing.T) {
	t.Parallel()
	hook := "receivers: [{name: h, kind: webhook, url: 'http://x'}]"
	for name, c := range map[string]struct{ text, want string }{
		"kind":           {"receivers: [{name: h, kind: webhok, url: 'http://x'}]", `alerts.receivers[0].kind "webhok" is unknown; did you mean "webhook"?`},
		"no_url":         {"receivers: [{name: h, kind: webhook}]", "alerts.receivers[0] has no url"},
		"bad_url":        {"receivers: [{name: h, kind: webhook, url: 'hunter2.example.org'}]", "alerts.receivers[0].url is neither an http or https URL"},
		"url_password":   {"receivers: [{name: h, kind: webhook, url: 'http://joe:hunter2@x'}]", "use a reference to the URL"},
		"slack_secret":   {"receivers: [{name: h, kind: slack, url: 'https://hooks/hunter2'}]", "alerts.receivers[0].url is a secret"},
		"no_name":        {"receivers: [{kind: webhook, url: 'http://x'}]", "alerts.receivers[0] has no name"},
		"twice":          {"receivers: [{name: h, kind: webhook, url: 'http://x'}, {name: h, kind: webhook, url: 'http://x'}]", `alerts.receivers[1].name "h" is already in use`},
		"server":         {"receivers: [{name: h, kind: email, server: x, from: a@x, to: [a@x]}]", `alerts.receivers[0].server "x" is not HOST:PORT`},
		"address":        {"receivers: [{name: h, kind: email, server: 'x:1', from: a@x, to: [nobody]}]", `alerts.receivers[0].to[0] "nobody" is not an email address`},
		"nobody":         {"receivers: [{name: h, kind: email, server: 'x:1', from: a@x}]", "has no recipients"},
		"password":       {"receivers: [{name: h, kind: email, server: 'x:1', from: a@x, to: [a@x], user: u, password: hunter2}]", "alerts.receivers[0].password is a secret"},
		"clear_password": {"receivers: [{name: h, kind: email, server: 'x:1', from: a@x, to: [a@x], user: u, password: 'env:P', insecure: true}]", "send the password unencrypted"},
		"mixed":          {"receivers: [{name: h, kind: webhook, url: 'http://x', from: a@x}]", "alerts.receivers[0].from does not apply to kind webhook"},
		"timeout":        {"receivers: [{name: h, kind: webhook, url: 'http://x', timeout: soon}]", `alerts.receivers[0].timeout "soon" is not a positive duration`},
		"no_secret":      {"receivers: [{name: h, kind: slack, url: 'env:COHORT_TEST_NOT_SET'}]", "alerts.receivers[0].url: env:COHORT_TEST_NOT_SET: the environment of this coordinator has no COHORT_TEST_NOT_SET"},
		"when":           {hook + "\n  rules: [{name: r, when: job-faild}]", `alerts.rules[0].when "job-faild" is unknown; did you mean "job-failed"?`},
		"for":            {hook + "\n  rules: [{name: r, when: drift, for: -2m}]", `alerts.rules[0].for "-2m" is not a positive duration`},
		"group":          {hook + "\n  rules: [{name: r, when: drift, group: [jobs]}]", `alerts.rules[0].group[0] "jobs" is unknown`},
		"to":             {hook + "\n  rules: [{name: r, when: drift, to: [i]}]", `alerts.rules[0].to[0] "i" is not a defined receiver`},
		"unknown_key":    {"receivers: [{name: h, kind: webhook, uri: 'http://x'}]", `unknown key "uri" in alerts.receivers[0]; did you mean "url"?`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text := "alerts:\n  " + c.text + "\n"
			o := cohort(t, "", nil, "dev", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--alerts", write(t, "a.yaml", text))
			o.expect(t, 1, c.want)
			o = cohort(t, "", nil, "coordinator", "--config", write(t, "c.yaml", "id: c\ndata_dir: "+t.TempDir()+"/c\nhttp: 127.0.0.1:0\nraft: 127.0.0.1:0\n"+text))
			o.expect(t, 1, c.want)
			if strings.Contains(o.err, "hunter2") {
				t.Errorf("a secret is told: %s", o.err)
			}
		})
	}
	url := "127.0.0.1:1"
	for want, args := range map[string][]string{
		"--reason is required":                        {"silence", "r", "--for", "2h"},
		"--for is required":                           {"silence", "r", "--reason", "x"},
		"specify what to silence":                     {"silence", "--for", "2h", "--reason", "x"},
		"--all cannot be combined with RULE":          {"silence", "r", "--all", "--for", "2h", "--reason", "x"},
		`--for "2 days"`:                              {"silence", "r", "--for", "2 days", "--reason", "x"},
		`--label "job" must have the form NAME=VALUE`: {"silence", "--label", "job", "--for", "2h", "--reason", "x"},
		"--end cannot be combined":                    {"silence", "r", "--end", "s"},
	} {
		cohort(t, "", nil, append(append([]string{"alert"}, args...), "--addr", url)...).expect(t, 2, want)
	}
}
