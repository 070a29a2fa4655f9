//go:build interop

package systemtest

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

const (
	nginxProgram  = "/usr/sbin/nginx"
	nginxAddress  = "127.0.0.1" // the source address of nginx's connections to the coordinators
	callerAddress = "127.0.0.77"
	forgedAddress = "198.51.100.1"
)

// manualBlock returns the code block of the page "tls" that contains marker. Each pair of replacements is an example
// value, which must occur in the block, and the value for the test.
func manualBlock(t *testing.T, marker string, replacements ...string) string {
	t.Helper()
	text, err := os.ReadFile("../docs/tls.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile("(?s)```\\w*\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		block := match[1]
		if !strings.Contains(block, marker) {
			continue
		}
		for k := 0; k < len(replacements); k += 2 {
			if !strings.Contains(block, replacements[k]) {
				t.Fatalf("the manual's block lacks %q:\n%s", replacements[k], block)
			}
		}
		return strings.NewReplacer(replacements...).Replace(block)
	}
	t.Fatalf("the manual has no block with %q", marker)
	return ""
}

// nginxCaller sends requests to nginx from callerAddress.
type nginxCaller struct {
	client *http.Client
	url    string
	token  string
}

// send returns the status and the body of the response. Each request claims to come from forgedAddress.
func (c nginxCaller) send(t *testing.T, method, path string, body []byte) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, c.url+path, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("X-Forwarded-For", forgedAddress)
	response, err := c.client.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// borrowCertificate writes httptest's certificate and key to files, and returns a transport that trusts the certificate.
func borrowCertificate(t *testing.T) (certFile, keyFile string, transport *http.Transport) {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certFile = write(t, "cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	keyFile = write(t, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	return certFile, keyFile, &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
}

// startNginx runs nginx with the manual's configuration in front of three coordinators.
func startNginx(t *testing.T, coordinators []string, token string) nginxCaller {
	t.Helper()
	certFile, keyFile, transport := borrowCertificate(t)
	address := porttest.Address(t)
	site := manualBlock(t, "proxy_pass",
		"10.0.0.1:7070", coordinators[0], "10.0.0.2:7070", coordinators[1], "10.0.0.3:7070", coordinators[2],
		"listen 443", "listen "+address, "/etc/nginx/cohort.pem", certFile, "/etc/nginx/cohort.key", keyFile)
	config := "daemon off;\nmaster_process off;\npid nginx.pid;\nerror_log stderr;\nevents {}\nhttp {\naccess_log off;\n"
	for _, module := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		config += fmt.Sprintf("%s_temp_path %[1]s;\n", module) // only root can write to the default directories
	}
	var log shared
	cmd := exec.Command(nginxProgram, "-p", t.TempDir(), "-c", write(t, "nginx.conf", config+site+"}\n"))
	cmd.Stderr = &log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: .ci/interop/nginx/install installs nginx", err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		if err := cmd.Wait(); err != nil || t.Failed() {
			t.Logf("nginx: %v\n%s", err, log.String())
		}
	})
	transport.DialContext = (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(callerAddress)}}).DialContext
	caller := nginxCaller{client: &http.Client{Transport: transport, Timeout: time.Minute}, url: "https://" + address, token: token}
	poll.Until(t, "nginx serves the web UI", func() bool {
		status, _ := caller.send(t, http.MethodGet, "/", nil)
		return status == http.StatusOK
	})
	return caller
}

// nginx uses the coordinators in turn, so consecutive requests reach the leader both directly and through followers.
func TestNginx_WorksWithManualsConfiguration(t *testing.T) {
	settings := manualBlock(t, "trusted_proxies", "10.0.0.9", nginxAddress)
	c := newSecureClusterWith(t, settings)
	settings += fmt.Sprintf("join: [%s]\njoin_token: %s\n", c.http[0], c.joinToken("--role", "coordinator"))
	c.coordinator("c2", settings)
	c.coordinator("c3", settings)
	poll.Until(t, "three voters", func() bool { return strings.Count(c.run("node", "coordinators").out, "votes") == 2 })
	created := c.run("token", "create", "proxied", "--role", "operator")
	created.expect(t, 0, "")
	caller := startNginx(t, c.http, strings.TrimSpace(created.out))
	students := []string{"school/7b/ada", "https://lms.example.org//users/1", "a/../b%2Fc d"}

	t.Run("student IDs with slashes", func(t *testing.T) {
		for _, student := range students {
			path := "/v1/students/" + url.PathEscape(student) + "/attempts"
			status, body := caller.send(t, http.MethodPost, path, []byte(`{"id": "1", "skill": "add", "correct": true}`))
			if status != http.StatusAccepted {
				t.Errorf("%s: got status %d (%s), want 202", student, status, body)
			}
		}
	})
	t.Run("large upload", func(t *testing.T) {
		content := bytes.Repeat([]byte("0123456789abcdef"), 1<<20)
		path := fmt.Sprintf("/v1/blobs/%x", sha256.Sum256(content))
		if status, body := caller.send(t, http.MethodPut, path, content); status != http.StatusOK {
			t.Fatalf("upload: got status %d (%s), want 200", status, body)
		}
		if status, body := caller.send(t, http.MethodGet, path, nil); body != string(content) {
			t.Errorf("download: got status %d and %d bytes, want the %d uploaded bytes", status, len(body), len(content))
		}
	})
	t.Run("audit trail has the caller's address", func(t *testing.T) {
		for _, student := range students {
			var trail string
			poll.Until(t, "an audit record for "+student, func() bool {
				trail = c.run("audit", "tail", "--student", student).out
				return strings.Contains(trail, "proxied")
			})
			for line := range strings.Lines(trail) {
				if strings.Contains(line, "proxied") && !strings.Contains(line, " "+callerAddress+" ") {
					t.Errorf("%s: got the record %q, want the address %s", student, line, callerAddress)
				}
			}
		}
	})
}

func TestNginx_RepeatsOnlySafeRequests(t *testing.T) {
	const attempts = "/v1/students/ada/attempts"
	// start runs nginx before three fake coordinators. They call fail for each POST request, and then echo its body.
	start := func(t *testing.T, fail func(coordinator int, w http.ResponseWriter, r *http.Request)) func(path string, want int) {
		var addrs []string
		for k := range 3 {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				if r.Method == http.MethodPost {
					fail(k, w, r)
				}
				_, _ = w.Write(body)
			}))
			t.Cleanup(server.Close)
			addrs = append(addrs, server.Listener.Addr().String())
		}
		caller := startNginx(t, addrs, "")
		return func(path string, want int) {
			t.Helper()
			for range addrs {
				status, body := caller.send(t, http.MethodPost, path, []byte("sent"))
				if status != want || (status == http.StatusOK && body != "sent") {
					t.Errorf("%s: got status %d (%s), want %d", path, status, body, want)
				}
			}
		}
	}
	t.Run("one coordinator hangs and one is not ready", func(t *testing.T) {
		expect := start(t, func(coordinator int, w http.ResponseWriter, r *http.Request) {
			switch coordinator {
			case 0:
				<-r.Context().Done()
			case 1:
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		})
		expect(attempts, http.StatusOK)
		expect("/invocations", http.StatusOK)
	})
	t.Run("no quorum", func(t *testing.T) {
		var hasQuorum atomic.Bool
		expect := start(t, func(_ int, w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == attempts && !hasQuorum.Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		})
		expect(attempts, http.StatusServiceUnavailable)
		expect("/invocations", http.StatusOK)
		hasQuorum.Store(true)
		expect(attempts, http.StatusOK)
	})
	t.Run("a job is submitted once", func(t *testing.T) {
		var received atomic.Int32
		expect := start(t, func(int, http.ResponseWriter, *http.Request) {
			received.Add(1)
			panic(http.ErrAbortHandler)
		})
		expect("/v1/jobs", http.StatusBadGateway)
		if got := received.Load(); got != 3 {
			t.Errorf("the coordinators received %d submissions, want 3", got)
		}
	})
}
