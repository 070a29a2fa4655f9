//go:build interop

package servers

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane/support/poll"
)

// Pooler starts pgbouncer in transaction pooling mode in front of the server. It returns the URL of the database
// through the pooler.
func (s *Postgres) Pooler(t *testing.T, database string) string {
	t.Helper()
	port := FreePort(t)
	users := filepath.Join(s.dir, "users")
	config := filepath.Join(s.dir, "pgbouncer.ini")
	for path, text := range map[string]string{
		users: fmt.Sprintf("%q %q\n", PostgresUser, PostgresPassword),
		config: fmt.Sprintf("[databases]\n%s = host=127.0.0.1 port=%d\n[pgbouncer]\npool_mode = transaction\nlisten_addr = 127.0.0.1\nlisten_port = %d\n"+
			"unix_socket_dir =\nauth_type = scram-sha-256\nauth_file = %s\n", database, s.Port, port, users),
	} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	cmd := s.command("pgbouncer", config)
	cmd.Path = "/usr/sbin/pgbouncer"
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run .ci/interop/postgres/install", err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // the error only reports the signal
	})
	url := strings.Replace(s.URL(database), fmt.Sprintf(":%d/", s.Port), fmt.Sprintf(":%d/", port), 1)
	poll.Until(t, "the pooler answers", func() bool {
		c, err := pgconn.Connect(t.Context(), url)
		return err == nil && c.Close(t.Context()) == nil
	})
	return url
}
