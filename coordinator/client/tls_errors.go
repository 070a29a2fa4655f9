package client

import (
	"crypto/x509"
	"errors"
	"net/http"
	"strings"
)

// The descriptions of the two ways in which a client without credentials fails to connect to a cluster that uses TLS.
const (
	needsTLS    = "accepts only TLS connections"
	untrustedCA = "its certificate is from a CA that this machine does not trust"
)

// NeedsLogin reports whether a call failed because the client does not know the cluster's certificate authority (CA). A token from a
// login names the CA.
func NeedsLogin(err error) bool {
	return err != nil && (strings.Contains(err.Error(), needsTLS) || strings.Contains(err.Error(), untrustedCA))
}

// isTLSRefusal recognizes the response of Go's TLS server to plain HTTP. It ignores the body, which a HEAD request does not get.
func isTLSRefusal(r *http.Response) bool {
	return r.StatusCode == http.StatusBadRequest && r.Proto == "HTTP/1.0" && len(r.Header) == 0
}

func hasUntrustedCA(err error) bool {
	_, ok := errors.AsType[x509.UnknownAuthorityError](err)
	return ok
}
