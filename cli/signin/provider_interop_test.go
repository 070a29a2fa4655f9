//go:build interop

package signin_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"cohort/cli/signin"
	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// startProvider installs a certified OpenID Connect provider if necessary, starts it on a free port of 127.0.0.1, and
// returns its issuer URL.
func startProvider(t *testing.T) (issuer string) {
	t.Helper()
	program, err := exec.CommandContext(t.Context(), "../../.ci/interop/openid/install").Output()
	if err != nil {
		t.Fatalf("install the provider: %v", err)
	}
	at := porttest.Address(t)
	_, port, err := net.SplitHostPort(at)
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	cmd := exec.Command("node", strings.TrimSpace(string(program)), port)
	cmd.Stdout, cmd.Stderr = &log, &log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		if err := cmd.Wait(); t.Failed() {
			t.Logf("provider: %v\n%s", err, log.String())
		}
	})
	poll.UntilNoError(t, "the provider listens", func() error {
		c, err := net.Dial("tcp", at)
		if err != nil {
			return err
		}
		return c.Close()
	})
	return "http://" + at
}

var (
	formAction = regexp.MustCompile(`<form[^>]* action="([^"]*)"`)
	formInput  = regexp.MustCompile(`<input[^>]*>`)
	nameOf     = regexp.MustCompile(` name="([^"]*)"`)
	valueOf    = regexp.MustCompile(` value="([^"]*)"`)
)

// person simulates a user who logs in at a provider. It submits each form, and keeps the first page that has no form.
type person struct {
	fields map[string]string
	page   string
}

func (p *person) visit(ctx context.Context, address string) error {
	jar, err := cookiejar.New(nil)
	if err != nil {
		return err
	}
	client := &http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	for range 10 {
		if err != nil {
			return err
		}
		answer, err := client.Do(request)
		if err != nil {
			return err
		}
		text, err := io.ReadAll(answer.Body)
		if err := errors.Join(err, answer.Body.Close()); err != nil {
			return err
		}
		p.page = string(text)
		form := formAction.FindStringSubmatch(p.page)
		if form == nil {
			return nil
		}
		to, err := answer.Request.URL.Parse(form[1])
		if err != nil {
			return err
		}
		request, err = http.NewRequestWithContext(ctx, http.MethodPost, to.String(), strings.NewReader(p.fill(p.page).Encode()))
		if err != nil {
			return err
		}
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return fmt.Errorf("there is no end of forms: %s", p.page)
}

func (p *person) fill(page string) url.Values {
	filled := url.Values{}
	for _, input := range formInput.FindAllString(page, -1) {
		name, value := nameOf.FindStringSubmatch(input), valueOf.FindStringSubmatch(input)
		switch {
		case name == nil:
		case value != nil:
			filled.Set(name[1], value[1])
		default:
			filled.Set(name[1], p.fields[name[1]])
		}
	}
	return filled
}

func TestInteropLogin_WorksWithCertifiedOIDCProvider(t *testing.T) {
	issuer := startProvider(t)
	v, err := oidc.NewVerifier(oidc.Config{Issuer: issuer, ClientID: "cohort", Groups: map[string]wire.Access{"research": "operator"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"ann", "ben"} {
		who := &person{fields: map[string]string{"login": name, "password": "x"}}
		visited := make(chan error, 1)
		got, err := signin.Run(t.Context(), signin.Request{Issuer: issuer, ClientID: "cohort", Out: io.Discard, Browser: func(ctx context.Context, address string) error {
			go func() { visited <- who.visit(context.WithoutCancel(ctx), address) }()
			return nil
		}})
		if err := errors.Join(err, <-visited); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, who.page)
		}
		if !strings.Contains(who.page, "Login complete") {
			t.Errorf("the browser of %s ends on %s", name, who.page)
		}
		p, err := v.Verify(t.Context(), got.IDToken, got.Secret)
		if name == "ben" {
			refused(t, err, "ben@example.org is not in a group that may log in: the user's groups are guests; the allowed groups are research")
			continue
		}
		if err != nil || p.Name != "ann@example.org" || p.Role != wire.AccessOperator {
			t.Errorf("%+v, %v", p, err)
		}
	}

	t.Setenv("COHORT_TEST_LOGIN", "hidden")
	for _, id := range []string{"cohort", "cohort-basic", "cohort-post"} {
		onAnotherDevice(t, issuer, id)
	}
}

// onAnotherDevice logs the user "ann" in with the device grant, as the given OAuth client. The client "cohort" is
// public. The other clients have a secret, and are named after their authentication method.
func onAnotherDevice(t *testing.T, issuer, client string) {
	t.Helper()
	config := oidc.Config{Issuer: issuer, ClientID: client, Groups: map[string]wire.Access{"research": "operator"}}
	if client != "cohort" {
		config.ClientSecret = "env:COHORT_TEST_LOGIN"
	}
	v, err := oidc.NewVerifier(config)
	if err != nil {
		t.Fatal(err)
	}
	who := &person{fields: map[string]string{"login": "ann", "password": "x"}}
	r := signin.Request{Issuer: issuer, ClientID: client, Device: true, Out: writer(func(text string) {
		who.fields["user_code"] = regexp.MustCompile(`enter the code (\S+)`).FindStringSubmatch(text)[1]
		if err := who.visit(t.Context(), regexp.MustCompile(`http\S+`).FindString(text)); err != nil {
			t.Error(err)
		}
	})}
	if config.ClientSecret != "" {
		r.Grant = v
	}
	got, err := signin.Run(t.Context(), r)
	if err != nil {
		t.Fatalf("%s on another device: %v\n%s", client, err, who.page)
	}
	if p, err := v.Verify(t.Context(), got.IDToken, got.Secret); err != nil || p.Role != wire.AccessOperator {
		t.Errorf("%s on another device: %+v, %v", client, p, err)
	}
}
