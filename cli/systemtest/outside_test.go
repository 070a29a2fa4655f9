package systemtest

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/consensus"
	"cohort/dataplane/atrest"
)

// outside holds a cluster's secrets and the external services that use or store them: a database, a Vault server and an
// alert receiver. The test starts all of these services itself.
type outside struct {
	admin    string            // admin_token in the coordinators' configuration
	mask     string            // reference to the key that masks student IDs
	maskKey  string            // value of the mask key
	hook     string            // reference to a receiver's URL
	database map[string]string // references to the database URL, by kind of reference
	hidden   []string          // the values that all these references resolve to
	notified atomic.Int64      // number of notifications that the receiver got
}

func newOutside(t *testing.T) *outside {
	t.Helper()
	o := &outside{admin: access.NewSecret()}
	hide := func() string {
		o.hidden = append(o.hidden, access.NewSecret())
		return o.hidden[len(o.hidden)-1]
	}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		o.notified.Add(1)
		w.WriteHeader(http.StatusInternalServerError) // respond with an error, so that the coordinator logs the failed notification
	}))
	t.Cleanup(receiver.Close)
	o.hook = "file:" + write(t, "hook", receiver.URL+"/"+hide())
	o.maskKey = hide()
	o.mask = "file:" + write(t, "mask", o.maskKey)

	server := refuseLogins(t)
	database := func() string { return fmt.Sprintf("postgres://ann:%s@%s/school?sslmode=disable", hide(), server) }
	inVault, token := database(), hide()
	vault := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/old/db" || r.Header.Get("X-Vault-Token") != token {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"data": map[string]string{"url": inVault}})
	}))
	t.Cleanup(vault.Close)
	// Set the real environment, because in-process workers read it. Other tests share it.
	for name, value := range map[string]string{"COHORT_TEST_DATABASE": database(), "VAULT_ADDR": vault.URL, "VAULT_TOKEN_FILE": write(t, "vault", token)} {
		if err := os.Setenv(name, value); err != nil { //nolint:usetesting // t.Setenv cannot be used in a parallel test
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.Unsetenv(name) })
	}
	o.database = map[string]string{"env": "env:COHORT_TEST_DATABASE", "file": "file:" + write(t, "database", database()), "vault": "vault:old/db#url"}
	return o
}

// refuseLogins starts a fake PostgreSQL server that rejects every password, and returns its address.
func refuseLogins(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	const fields = "SFATAL\x00VFATAL\x00C28P01\x00Mno\x00\x00"
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return // the listener is closed
			}
			_, _ = conn.Read(make([]byte, 1<<10)) // read and discard the startup message
			_, _ = fmt.Fprintf(conn, "E\x00\x00\x00%c%s", len(fields)+4, fields)
			_ = conn.Close()
		}
	}()
	return l.Addr().String()
}

// readSources runs one job for each kind of secret reference (env, file and vault). Each job tries to read from the
// database.
func (r *recorded) readSources() {
	r.t.Helper()
	for name, ref := range r.outside.database {
		job := strings.Replace(pipelineOf(fmt.Sprintf("source: {kind: postgres, postgres: {url: %q, table: answers}}", ref)), "weekly", "from-"+name, 1)
		o := r.command(job, "job", "run", "-", "-o", "json")
		o.expect(r.t, 8, "the password is wrong")
		id := final(r.t, o).ID
		r.command("", "job", "status", id, "-o", "json").expect(r.t, 0, "")
		r.command("", "job", "logs", id, "-o", "json").expect(r.t, 0, "")
	}
}

// diskSecrets returns the keys in the given files, both base64-encoded and raw.
func diskSecrets(t *testing.T, paths ...string) (all []string) {
	t.Helper()
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		line := strings.TrimSpace(string(text))
		raw, err := base64.StdEncoding.DecodeString(line)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, line, string(raw))
	}
	return all
}

// privateKeys reads the private keys of the nodes and of the cluster from the nodes' data directories.
func privateKeys(t *testing.T, dir string, disk atrest.Setting, ids ...string) (all []string) {
	t.Helper()
	for _, id := range ids {
		directory := filepath.Join(dir, id)
		ring, err := disk.OpenExisting(directory, "test", slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if text, err := ring.Keys().ReadFile(filepath.Join(directory, "signing.key")); err == nil {
			block, _ := pem.Decode(text)
			all = append(all, privateKey(t, block.Bytes)...)
		}
		if text, err := ring.Keys().ReadFile(filepath.Join(directory, "tls.json")); err == nil {
			var node struct{ Key []byte }
			if err := json.Unmarshal(text, &node); err != nil {
				t.Fatal(err)
			}
			all = append(all, privateKey(t, node.Key)...)
		}
		if id != "c1" || disk.Key == "" {
			continue
		}
		log, err := consensus.OpenSurvivor(filepath.Join(directory, "raft"), true, ring, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close() //nolint:errcheck // read only
		v := log.State.Read()
		authorities := v.Authorities(nil)
		all = append(all, string(v.AuditKey()))
		for _, a := range authorities {
			all = append(append(all, string(a.Gossip)), privateKey(t, a.Key)...)
		}
		if len(authorities) == 0 {
			t.Error("the cluster has no authority")
		}
	}
	return all
}

// privateKey returns the secret part of a PKCS 8 key, split into two halves. A line break in a PEM file could hide the
// whole secret from a search, but not both halves.
func privateKey(t *testing.T, der []byte) []string {
	t.Helper()
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		t.Fatal(err)
	}
	var secret []byte
	switch key := key.(type) {
	case ed25519.PrivateKey:
		secret = key.Seed()
	case *ecdsa.PrivateKey:
		if secret, err = key.Bytes(); err != nil {
			t.Fatal(err)
		}
	default:
		t.Fatalf("a key of type %T", key)
	}
	return []string{string(secret[:16]), string(secret[16:])}
}
