package signin

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/subtle"
	_ "embed" // the page
	"errors"
	"fmt"
	"html/template"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"cohort/coordinator/auth/oidc"
)

// callback holds the state of a browser login, in which the provider redirects the browser to a listener on 127.0.0.1.
type callback struct {
	*flow
	redirect string
	state    string // OAuth state, which ties a redirect to this login
	verifier string // PKCE verifier, which proves to the provider that we requested the code
	answered atomic.Bool
	done     chan outcome
}

type outcome struct {
	idToken string
	err     error
}

// preferredListener is the address that the manual tells administrators to register. RFC 8252 requires providers to accept
// any port on a loopback address, but Okta and Auth0 compare the port.
const preferredListener = "127.0.0.1:7069"

// listenForRedirect listens on the preferred address, or else on any free port.
func listenForRedirect(ctx context.Context) (net.Listener, error) {
	var config net.ListenConfig
	if listener, err := config.Listen(ctx, "tcp", preferredListener); err == nil {
		return listener, nil
	}
	return config.Listen(ctx, "tcp", "127.0.0.1:0")
}

// inBrowser sends the user to the provider and waits for the browser's redirect.
func (f *flow) inBrowser(ctx context.Context) (Result, error) {
	listener, err := listenForRedirect(ctx)
	if err != nil {
		return Result{}, fmt.Errorf("listen for the browser's login redirect: %w", err)
	}
	at := listener.Addr().String()
	c := &callback{flow: f, redirect: "http://" + at + "/callback", state: rand.Text(), verifier: oauth2.GenerateVerifier(), done: make(chan outcome, 1)}
	server := &http.Server{Handler: c.handler(ctx), ReadHeaderTimeout: time.Minute}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // returns when the server is closed
	defer func() {
		_ = server.Close() // the response page has already been flushed
		serving.Wait()
	}()

	secret := rand.Text()
	f.config.RedirectURL = c.redirect
	address := f.config.AuthCodeURL(c.state, oauth2.S256ChallengeOption(c.verifier), gooidc.Nonce(oidc.Nonce(secret)))
	if u, err := url.Parse(address); err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http") {
		return Result{}, errors.New("the login provider does not publish an authorization endpoint")
	}
	if err := f.show(ctx, address, at); err != nil {
		return Result{}, err
	}
	select {
	case o := <-c.done:
		return Result{IDToken: o.idToken, Secret: secret}, o.err
	case <-ctx.Done():
		return Result{}, context.Cause(ctx)
	}
}

// show tries to open the browser. It always prints the URL too, because the browser may fail silently.
func (f *flow) show(ctx context.Context, address, listener string) error {
	text := "Opening your browser to log in. If it does not open, visit this address:\n\n  %s\n\n"
	if f.Browser == nil || f.Browser(ctx, address) != nil {
		text = "To log in, open this address in a browser on this machine:\n\n  %s\n\n"
		if _, port, err := net.SplitHostPort(listener); err == nil {
			text += "If your browser is on another machine, forward the port first: ssh -L " + port + ":" + listener + " HOST\n"
		}
	}
	if listener != preferredListener {
		text += preferredListener + " is not available, so this login uses another port.\n" +
			"If your provider rejects the redirect URI, stop the program that uses that address, or pass --device.\n"
	}
	if _, err := fmt.Fprintf(f.Out, text, address); err != nil {
		return fmt.Errorf("print the login URL: %w", err)
	}
	return nil
}

// handler serves the browser's redirect. A request with the wrong OAuth state parameter does not end the login, because
// any web page could send such a request.
func (c *callback) handler(ctx context.Context) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /callback", func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if subtle.ConstantTimeCompare([]byte(query.Get("state")), []byte(c.state)) != 1 {
			writePage(w, http.StatusBadRequest, "Unknown login request", "This link does not belong to the login that is waiting in your terminal. Start the login again there.")
			return
		}
		if c.answered.Swap(true) {
			writePage(w, http.StatusOK, "Login already completed", "This login has already ended. Return to your terminal.")
			return
		}
		idToken, err := c.redeem(ctx, query)
		if err != nil {
			writePage(w, http.StatusOK, "You are not logged in", err.Error())
		} else {
			writePage(w, http.StatusOK, "Login complete", "Close this page and go back to your terminal.")
		}
		c.done <- outcome{idToken, err}
	})
	return mux
}

// redeem validates the redirect's parameters and exchanges its authorization code for the ID token.
func (c *callback) redeem(ctx context.Context, query url.Values) (idToken string, err error) {
	if from := query.Get("iss"); from != "" && from != c.Issuer { // check the issuer to prevent mix-up attacks (RFC 9207)
		return "", fmt.Errorf("the response came from a different login provider: %s", oidc.Sanitize(from))
	}
	if code := query.Get("error"); code != "" {
		return "", oidc.ProviderError(&oauth2.RetrieveError{ErrorCode: code, ErrorDescription: query.Get("error_description")})
	}
	if query.Get("code") == "" {
		return "", errors.New("the login provider returned neither an authorization code nor an error")
	}
	code := oidc.Code{Code: query.Get("code"), Verifier: c.verifier, RedirectURI: c.redirect}
	if c.Exchange != nil {
		return c.Exchange(ctx, code)
	}
	return oidc.Exchange(ctx, c.client, c.config, code)
}

//go:embed page.html
var pageHTML string

// writePage writes and flushes a complete page, so that the server can be closed immediately afterwards.
func writePage(w http.ResponseWriter, status int, title, text string) {
	var page bytes.Buffer
	err := template.Must(template.New("page").Parse(pageHTML)).Execute(&page, struct{ Title, Text string }{title, text})
	if err != nil {
		http.Error(w, title, http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Length", strconv.Itoa(page.Len()))
	h.Set("Content-Security-Policy", "default-src 'none'")
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "no-referrer")
	w.WriteHeader(status)
	_, _ = w.Write(page.Bytes())              // the browser may have disconnected
	_ = http.NewResponseController(w).Flush() // best effort
}
