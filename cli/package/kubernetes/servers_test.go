//go:build kubernetes

package kubernetes_test

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

const (
	s3Address   = nodeAddress + ":9000"
	s3AccessKey = "backup"
	s3SecretKey = "secret-of-the-test-bucket"
)

// startS3 starts an S3 server on the node, with one empty bucket.
func startS3(t *testing.T, bucket string) {
	t.Helper()
	data := t.TempDir()
	if err := os.Mkdir(filepath.Join(data, bucket), 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "versitygw", "--port", s3Address, "--access", s3AccessKey, "--secret", s3SecretKey,
		"--quiet", "posix", "--sidecar", t.TempDir(), data)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills the server
	waitUntil(t, "the S3 server listens", func() error {
		conn, err := net.Dial("tcp", s3Address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// startWebhook starts a server on the node, and returns its URL and the bodies that it receives.
func startWebhook(t *testing.T) (url string, bodies <-chan string) {
	t.Helper()
	listener, err := net.Listen("tcp", nodeAddress+":0")
	if err != nil {
		t.Fatal(err)
	}
	received := make(chan string, 100)
	handler := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil && len(received) < cap(received) {
			received <- string(body)
		}
	})
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	server.Start()
	t.Cleanup(server.Close)
	return server.URL, received
}
