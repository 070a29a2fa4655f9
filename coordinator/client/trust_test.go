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

// A machine with much to do takes a while for the first handshake. That its certificate is not trusted is said all the same,
// not that it is silent.
func TestASlowStrangerIsAStranger(t *testing.T) {
	certified := httptest.NewTLSServer(nil) // has a certificate that nobody trusts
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
			_ = s.Serve(l) // ends with Close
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
		<-time.After(time.Minute) // the slow handshake ends
		tr.CloseIdleConnections()
		_ = s.Close() // connections may hang
		<-done
	})
}
