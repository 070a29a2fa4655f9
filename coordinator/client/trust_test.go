package client_test

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/simnet"
)

// The first TLS handshake can be slow on a busy machine. The client must still report the untrusted certificate, rather
// than an unresponsive server.
func TestClient_ReportsUntrustedCertificateAfterSlowHandshake(t *testing.T) {
	certified := httptest.NewTLSServer(nil) // provides an untrusted certificate
	defer certified.Close()
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		network := simnet.New(1)
		l := tls.NewListener(network.Host("c1").Listen(0), &tls.Config{
			Certificates: certified.TLS.Certificates,
			GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
				if calls.Add(1) == 1 {
					<-time.After(time.Second)
				}
				return nil, nil
			},
		})
		s := &http.Server{Handler: http.NotFoundHandler(), ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
		done := make(chan struct{})
		go func() {
			defer close(done)
			_ = s.Serve(l) // returns when the server is closed
		}()
		silent := false
		tr := &http.Transport{DialContext: network.Host("person").Dial}
		api := client.New([]string{"https://" + l.Addr().String()}, client.Options{
			HTTP: &http.Client{Transport: tr}, OnSilent: func(string) { silent = true }, Patience: time.Nanosecond,
		})
		if _, err := api.Jobs(t.Context()); err == nil || !strings.Contains(err.Error(), "certificate") || silent {
			t.Errorf("silent %t: %v", silent, err)
		}
		if calls.Load() < 2 {
			t.Error("nobody has asked whether it lives")
		}
		<-time.After(time.Minute) // let the slow handshake finish
		tr.CloseIdleConnections()
		_ = s.Close() // the error is irrelevant to the test
		<-done
	})
}
