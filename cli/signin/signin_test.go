package signin_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"cohort/cli/signin"
	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/oidc/oidctest"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// browser is a fake browser that follows redirects and records the final page.
type browser struct {
	opened  string
	landed  *url.URL
	page    string
	status  int
	pending sync.WaitGroup
}

func (b *browser) open(ctx context.Context, address string) error {
	b.opened = address
	b.pending.Go(func() {
		b.page, b.status, b.landed = get(ctx, address)
	})
	return nil
}

// get follows redirects without keeping a connection.
func get(ctx context.Context, address string) (page string, status int, landed *url.URL) {
	r, err := http.NewRequestWithContext(context.WithoutCancel(ctx), http.MethodGet, address, nil)
	if err != nil {
		return err.Error(), 0, nil
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	answer, err := client.Do(r)
	if err != nil {
		return err.Error(), 0, nil
	}
	defer answer.Body.Close() //nolint:errcheck // tests
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		return err.Error(), 0, nil
	}
	return string(text), answer.StatusCode, answer.Request.URL
}

func requestTo(p *oidctest.Provider, open func(context.Context, string) error) signin.Request {
	return signin.Request{Issuer: p.URL, ClientID: oidctest.ClientID, Browser: open, Out: io.Discard}
}

// identify verifies the result of a login as a coordinator would.
func identify(t *testing.T, p *oidctest.Provider, r signin.Result) oidc.User {
	t.Helper()
	v, err := oidc.NewVerifier(oidc.Config{Issuer: p.URL, ClientID: oidctest.ClientID, Groups: map[string]wire.Access{"research": "operator"}})
	if err != nil {
		t.Fatal(err)
	}
	who, err := v.Verify(t.Context(), r.IDToken, r.Secret)
	if err != nil {
		t.Fatal(err)
	}
	return who
}

func refused(t *testing.T, err error, want ...string) {
	t.Helper()
	for _, w := range want {
		if err == nil || !strings.Contains(err.Error(), w) {
			t.Errorf("error %v, want %q", err, w)
		}
	}
}

func TestRun_LogsInThroughBrowser(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	var b browser
	var out strings.Builder
	r := requestTo(p, b.open)
	r.Out = &out
	got, err := signin.Run(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	b.pending.Wait()
	if who := identify(t, p, got); who.Name != "ann@example.org" || who.Role != wire.AccessOperator {
		t.Errorf("%+v has logged in", who)
	}
	if b.status != http.StatusOK || !strings.Contains(b.page, "Login complete") || b.landed.Hostname() != "127.0.0.1" {
		t.Errorf("the browser ends at %s with %d: %s", b.landed, b.status, b.page)
	}
	if !strings.Contains(out.String(), b.opened) || strings.Contains(b.opened, got.Secret) {
		t.Errorf("the address is not shown, or holds the secret:\n%s", out.String())
	}
	asked, err := url.Parse(b.opened)
	if err != nil {
		t.Fatal(err)
	}
	if scope := asked.Query().Get("scope"); scope != "openid email groups" {
		t.Errorf("scopes %q are asked for", scope)
	}
}

// documentedListener is the address in the manual's redirect URI. A test in another process may hold it briefly.
const documentedListener = "127.0.0.1:7069"

// logInThroughBrowser completes a login, and returns the address to which the provider redirected, and the login's output.
func logInThroughBrowser(t *testing.T, p *oidctest.Provider) (listener, output string) {
	t.Helper()
	var b browser
	var out strings.Builder
	r := requestTo(p, b.open)
	r.Out = &out
	if _, err := signin.Run(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	b.pending.Wait()
	return b.landed.Host, out.String()
}

func TestRun_PrefersDocumentedPort(t *testing.T) {
	p := oidctest.Start(t)
	poll.Until(t, "a login uses "+documentedListener+" without a notice", func() bool {
		listener, output := logInThroughBrowser(t, p)
		return listener == documentedListener && !strings.Contains(output, "another port")
	})
}

func TestRun_UsesAnotherPortIfDocumentedPortIsTaken(t *testing.T) {
	var taken net.Listener
	poll.Until(t, "the test holds "+documentedListener, func() bool {
		var err error
		taken, err = new(net.ListenConfig).Listen(t.Context(), "tcp", documentedListener)
		return err == nil
	})
	defer taken.Close() //nolint:errcheck // tests
	listener, output := logInThroughBrowser(t, oidctest.Start(t))
	if !strings.HasPrefix(listener, "127.0.0.1:") {
		t.Errorf("the browser was redirected to %s, want a port of 127.0.0.1", listener)
	}
	if want := documentedListener + " is not available"; !strings.Contains(output, want) {
		t.Errorf("the output is %q, want it to contain %q", output, want)
	}
}

func TestRun_RequestsConfiguredScopes(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	var b browser
	r := requestTo(p, b.open)
	r.Scopes = []string{"roles", "openid"}
	if _, err := signin.Run(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	b.pending.Wait()
	if !strings.Contains(b.opened, "scope=openid+roles&") {
		t.Errorf("opened %s", b.opened)
	}
}

func TestRun_UsesCustomCodeExchange(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	p.SetSecret("hidden")
	var b browser
	r := requestTo(p, b.open)
	_, err := signin.Run(t.Context(), r)
	b.pending.Wait()
	refused(t, err, "invalid_client", "check its registration")
	r.Exchange = func(_ context.Context, c oidc.Code) (string, error) {
		if c.Code == "" || c.Verifier == "" || !strings.HasPrefix(c.RedirectURI, "http://127.0.0.1:") {
			t.Errorf("code %+v", c)
		}
		return "token", nil
	}
	if got, err := signin.Run(t.Context(), r); err != nil || got.IDToken != "token" {
		t.Errorf("%+v, %v", got, err)
	}
	b.pending.Wait()
}

func TestRun_DoesNotReuseCodeOnPageReload(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	var back string
	r := requestTo(p, func(ctx context.Context, address string) error {
		asked, err := url.Parse(address)
		if err != nil {
			return err
		}
		q := url.Values{"code": {"x"}, "state": asked.Query()["state"]}
		back = asked.Query().Get("redirect_uri") + "?" + q.Encode()
		return new(browser).open(ctx, back)
	})
	exchanges := 0
	r.Exchange = func(ctx context.Context, _ oidc.Code) (string, error) {
		if exchanges++; exchanges == 1 {
			if page, _, _ := get(ctx, back); !strings.Contains(page, "Login already completed") {
				t.Errorf("the page loaded again is %s", page)
			}
		}
		return "token", nil
	}
	if _, err := signin.Run(t.Context(), r); err != nil || exchanges != 1 {
		t.Errorf("%d exchanges, %v", exchanges, err)
	}
}

func TestRun_ShowsProviderErrorsInTerminalAndBrowser(t *testing.T) {
	t.Parallel()
	for path, c := range map[string]struct{ code, want string }{
		"/auth":  {"access_denied", "the login was denied or cancelled"},
		"/token": {"server_error", "server_error (as the test wants)"},
	} {
		p := oidctest.Start(t)
		p.Refuse(path, c.code)
		var b browser
		_, err := signin.Run(t.Context(), requestTo(p, b.open))
		b.pending.Wait()
		refused(t, err, c.want)
		if !strings.Contains(b.page, c.want) || !strings.Contains(b.page, "You are not logged in") {
			t.Errorf("%s: the browser shows %s", path, b.page)
		}
	}
	p := oidctest.Start(t)
	p.Announce("authorization_endpoint", "file:///etc/passwd")
	_, err := signin.Run(t.Context(), requestTo(p, new(browser).open))
	refused(t, err, "does not publish an authorization endpoint")
	p.Refuse("/.well-known/openid-configuration", "down")
	_, err = signin.Run(t.Context(), requestTo(p, new(browser).open))
	refused(t, err, "the login provider is not available", "400 Bad Request")
}

func TestRun_IgnoresCallbacksWithWrongState(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	var b browser
	got, err := signin.Run(t.Context(), requestTo(p, func(ctx context.Context, address string) error {
		asked, err := url.Parse(address)
		if err != nil {
			return err
		}
		back := asked.Query().Get("redirect_uri")
		for _, answer := range []string{"", "?code=stolen", "?code=stolen&state=guessed", "?error=access_denied&state=guessed"} {
			if page, status, _ := get(ctx, back+answer); status != http.StatusBadRequest || !strings.Contains(page, "Unknown login request") {
				t.Errorf("%s gets %d: %s", answer, status, page)
			}
		}
		return b.open(ctx, address)
	}))
	b.pending.Wait()
	if err != nil || identify(t, p, got).Name == "" {
		t.Errorf("after foreign answers: %v", err)
	}

	_, err = signin.Run(t.Context(), requestTo(p, func(ctx context.Context, address string) error {
		asked, err := url.Parse(address)
		if err != nil {
			return err
		}
		q := url.Values{"code": {"x"}, "state": asked.Query()["state"], "iss": {"https://other.example.org"}}
		return b.open(ctx, asked.Query().Get("redirect_uri")+"?"+q.Encode())
	}))
	b.pending.Wait()
	refused(t, err, "a different login provider: https://other.example.org")
}

func TestRun_StopsOnCtrlCOrTimeout(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	p.OfferDevice()
	for _, device := range []bool{false, true} {
		ctx, interrupt := context.WithCancel(t.Context())
		r := requestTo(p, func(context.Context, string) error { return nil }) // the user never completes the login
		r.Device = device
		r.Out = writer(func(text string) { interrupt() })
		if _, err := signin.Run(ctx, r); !errors.Is(err, context.Canceled) {
			t.Errorf("device %v: Ctrl-C gives %v", device, err)
		}
		r.Out, r.Limit = io.Discard, 50*time.Millisecond
		_, err := signin.Run(t.Context(), r)
		refused(t, err, "the login timed out")
	}
}

// Simulated time stands still while a goroutine reads from a real socket. The HTTP client's timeout
// therefore never expires, and only Ctrl-C can end the request.
func TestRun_CtrlCAbortsRequestToHungProvider(t *testing.T) {
	t.Parallel()
	arrived := make(chan struct{})
	arrive := sync.OnceFunc(func() { close(arrived) })
	hanging := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // the server detects a disconnect only after the body is read
		arrive()
		select {
		case <-r.Context().Done():
		case <-time.After(time.Minute):
			t.Error("the request is still open after Ctrl-C")
		}
	}))
	defer hanging.Close()
	p := oidctest.Start(t)
	p.Announce("device_authorization_endpoint", hanging.URL)
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		go func() {
			defer interrupt()
			select {
			case <-arrived:
			case <-ctx.Done():
			}
		}()
		began := time.Now()
		if _, err := signin.Run(ctx, requestTo(p, nil)); !errors.Is(err, context.Canceled) || time.Since(began) != 0 {
			t.Errorf("got %v after %v, want %v at once", err, time.Since(began), context.Canceled)
		}
	})
}

type writer func(text string)

func (w writer) Write(b []byte) (int, error) { w(string(b)); return len(b), nil }

func TestRun_LogsInWithDeviceGrant(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	r := requestTo(p, new(browser).open)
	r.Device = true
	_, err := signin.Run(t.Context(), r)
	refused(t, err, "does not support device login")

	p.OfferDevice()
	r.Device, r.Browser = false, nil // without a browser, the device grant is the default
	var out strings.Builder
	r.Out = writer(func(text string) { out.WriteString(text); p.Confirm() })
	got, err := signin.Run(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	if who := identify(t, p, got); who.Name != "ann@example.org" {
		t.Errorf("%+v has logged in", who)
	}
	if !strings.Contains(out.String(), p.URL+"/confirm") || !strings.Contains(out.String(), "WDJB-MJHT") {
		t.Errorf("shown:\n%s", out.String())
	}
	p.Refuse("/token", "access_denied")
	_, err = signin.Run(t.Context(), r)
	refused(t, err, "the login was denied or cancelled")
}

// A client with a secret polls through the coordinator, which holds the secret.
func TestRun_DeviceGrantPollsThroughCoordinatorIfClientHasSecret(t *testing.T) {
	p := oidctest.Start(t)
	p.OfferDevice()
	p.SetSecret("hidden")
	t.Setenv("COHORT_TEST_LOGIN", "hidden")
	coordinator, err := oidc.NewVerifier(oidc.Config{
		Issuer: p.URL, ClientID: oidctest.ClientID, ClientSecret: "env:COHORT_TEST_LOGIN", Groups: map[string]wire.Access{"research": "operator"},
	})
	if err != nil {
		t.Fatal(err)
	}
	r := requestTo(p, nil)
	r.Device = true
	_, err = signin.Run(t.Context(), r)
	refused(t, err, "invalid_client")
	r.Grant = coordinator
	r.Out = writer(func(string) { p.Confirm() })
	got, err := signin.Run(t.Context(), r)
	if err != nil || identify(t, p, got).Name != "ann@example.org" {
		t.Errorf("%+v, %v", got, err)
	}
}

// If the provider does not allow the device grant for this client, the login prints a URL to open instead.
func TestRun_PrintsURLWithoutBrowserOrDeviceGrant(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	p.OfferDevice()
	p.Refuse("/device", "unauthorized_client")
	var b browser
	r := requestTo(p, nil)
	r.Out = writer(func(text string) {
		if !strings.Contains(text, "ssh -L ") {
			t.Errorf("no way from another machine is shown:\n%s", text)
		}
		if err := b.open(t.Context(), regexp.MustCompile(`http\S+`).FindString(text)); err != nil {
			t.Error(err)
		}
	})
	got, err := signin.Run(t.Context(), r)
	b.pending.Wait()
	if err != nil || identify(t, p, got).Name == "" {
		t.Error(err)
	}
	r.Device = true
	_, err = signin.Run(t.Context(), r)
	refused(t, err, "unauthorized_client")
}

func TestFindBrowser_RequiresDesktopAndXDGOpen(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	desktop := func(name string) string { return map[string]string{"DISPLAY": ":0"}[name] }
	if signin.FindBrowser(desktop) != nil {
		t.Error("a browser without xdg-open")
	}
	seen := dir + "/seen"
	script(t, dir+"/xdg-open", "#!/bin/sh\necho \"$1\" > "+seen+".part\n/bin/mv "+seen+".part "+seen+"\n")
	if signin.FindBrowser(func(string) string { return "" }) != nil {
		t.Error("a browser without a desktop")
	}
	open := signin.FindBrowser(desktop)
	if open == nil {
		t.Fatal("no browser")
	}
	if err := open(t.Context(), "https://login.example.org/?a=b&c=d"); err != nil {
		t.Fatal(err)
	}
	if got := await(t, seen); got != "https://login.example.org/?a=b&c=d\n" {
		t.Errorf("opened %q", got)
	}
}
