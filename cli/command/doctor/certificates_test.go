package doctor

import (
	"crypto/tls"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/auth/access"
)

func TestCheckCertificates_DoesNotWaitForAHungAddress(t *testing.T) {
	t.Parallel()
	wasChecked := make(chan struct{})
	healthy := httptest.NewUnstartedServer(nil)
	healthy.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		close(wasChecked)
		return nil, nil
	}}
	healthy.StartTLS()
	defer healthy.Close()
	hung := httptest.NewUnstartedServer(nil) // never accepts a connection
	defer hung.Close()
	go func() {
		select {
		case <-wasChecked:
			_ = hung.Listener.Close() // spares the test the timeout
		case <-t.Context().Done():
		}
	}()

	hungAddr := hung.Listener.Addr().String()
	healthyAddr := healthy.Listener.Addr().String()
	token := access.FormatToken("secret", access.AuthorityID(healthy.Certificate().Raw))
	got := checkCertificates(t.Context(), token, hungAddr+","+healthyAddr)
	if len(got) != 1 {
		t.Fatalf("got %+v, want one finding", got)
	}
	if !strings.Contains(got[0].Detail, hungAddr+":") {
		t.Errorf("detail = %q, want it to name the hung address %s", got[0].Detail, hungAddr)
	}
	if strings.Contains(got[0].Detail, healthyAddr+":") {
		t.Errorf("detail = %q, want it not to name the healthy address %s", got[0].Detail, healthyAddr)
	}
}
