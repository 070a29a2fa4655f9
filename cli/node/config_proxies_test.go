package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/cli/node"
)

func TestReadCoordinatorFile_NamesInvalidTrustedProxy(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "c.yaml")
	text := "id: c\ndata_dir: d\ntrusted_proxies: [10.0.0.0/8, lb.example.org]\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := node.ReadCoordinatorFile(path, "")
	const want = `c.yaml:3: trusted_proxies[1] "lb.example.org" is not an IP address`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}
