package client

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"testing"
)

// A guard needs a socket of its own for each request, to tell the request's bytes from those of its probes.
func TestNewTransport_DeclinesHTTP2OfALoadBalancer(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	server.StartTLS()
	defer server.Close()

	// A TLS configuration disables HTTP/2 by default, so set the roots only after the transport has chosen its protocols.
	transport := newTransport("")
	transport.CloseIdleConnections()
	defer transport.CloseIdleConnections()
	if transport.TLSClientConfig == nil {
		transport.TLSClientConfig = &tls.Config{}
	}
	transport.TLSClientConfig.RootCAs = x509.NewCertPool()
	transport.TLSClientConfig.RootCAs.AddCert(server.Certificate())

	response, err := (&http.Client{Transport: transport}).Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close() //nolint:errcheck // read only
	if response.ProtoMajor != 1 {
		t.Errorf("got %s, want HTTP/1.1", response.Proto)
	}
}
