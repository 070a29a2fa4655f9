package systemtest

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"cohort/cli/node"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/atrest"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// recorded is a test cluster that saves its node logs, network traffic and command output in the records directory.
type recorded struct {
	t        *testing.T
	dir      string // parent of the nodes' data directories
	records  string
	outside  *outside
	places   places
	messages []string // names of the listeners whose traffic is recorded
	atRest   atrest.Setting
	addr     string   // address of the first coordinator's API
	env      []string // environment for commands
	files    atomic.Int64
	closers  []func() error
}

// places holds the addresses of a cluster's coordinators. Each coordinator has four ports, all on a loopback address
// that no other test uses.
type places struct {
	host  netip.Addr
	ports map[string][]string // coordinator ID → API, Raft, gossip and stream addresses
	names map[uint16]string   // port → listener name
}

func newPlaces(t *testing.T, coordinators ...string) places {
	t.Helper()
	p := places{ports: map[string][]string{}, names: map[uint16]string{}}
	for _, id := range coordinators {
		for _, name := range []string{"http", "raft", "gossip", "stream"} {
			port := netip.MustParseAddrPort(porttest.Address(t)).Port()
			if !p.host.IsValid() {
				p.host = netip.AddrFrom4([4]byte{127, 77, byte(port >> 8), byte(port)})
			}
			p.ports[id] = append(p.ports[id], netip.AddrPortFrom(p.host, port).String())
			p.names[port] = name
		}
	}
	return p
}

// startRecorded starts recording a cluster. Network traffic is included only if the process may capture packets.
func startRecorded(t *testing.T, dir string, given *outside, at places) *recorded {
	t.Helper()
	r := &recorded{t: t, dir: dir, records: t.TempDir(), outside: given, places: at}
	t.Cleanup(r.close)
	messages, err := startCapture(at.host, func(port uint16) string { return at.names[port] }, r.file)
	switch {
	case errors.Is(err, fs.ErrPermission):
		t.Log("messages are not searched, which needs root:", err)
	case err != nil:
		t.Fatal(err)
	default:
		r.closers = append(r.closers, messages.close)
		r.messages = []string{"gossip", "http", "raft", "stream", "worker"}
	}
	return r
}

// close stops the nodes and the recordings, in reverse order of their start.
func (r *recorded) close() {
	for k := range r.closers {
		if err := r.closers[len(r.closers)-1-k](); err != nil {
			r.t.Error(err)
		}
	}
	r.closers = nil
}

func (r *recorded) coordinator(id string, c node.Coordinator) {
	r.t.Helper()
	ports := r.places.ports[id]
	c.ID, c.DataDir, c.HTTP, c.Raft, c.Gossip, c.Stream = id, filepath.Join(r.dir, id), ports[0], ports[1], ports[2], ports[3]
	c.Version, c.Logger, c.AtRest, c.AdminToken = "test", r.logger(id), r.atRest, r.outside.admin
	c.MaskKey = []byte(r.outside.maskKey)
	c.Alerts = jobfile.AlertsSpec{Receivers: []jobfile.AlertReceiver{{Name: "hook", Kind: "webhook", URL: r.outside.hook}}}
	n, err := node.StartCoordinator(r.t.Context(), c)
	if err != nil {
		r.t.Fatal(err)
	}
	r.closers = append(r.closers, n.Close)
	if r.addr == "" {
		r.addr = ports[0]
	}
}

func (r *recorded) worker(id string, protected node.TLS) {
	r.t.Helper()
	free := netip.AddrPortFrom(r.places.host, 0).String()
	n, err := node.StartWorker(r.t.Context(), node.Worker{
		ID: id, DataDir: filepath.Join(r.dir, id), Coordinators: []string{r.addr}, Listen: free, Serve: free, Gossip: free, Cores: 1, Kernels: "auto",
		Version: "test", Logger: r.logger(id), TLS: protected, AtRest: r.atRest,
	})
	if err != nil {
		r.t.Fatal(err)
	}
	r.closers = append(r.closers, n.Close)
}

// file creates a uniquely named file in a subdirectory of the records.
func (r *recorded) file(dir, name string) *os.File {
	dir = filepath.Join(r.records, dir)
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		var f *os.File
		if f, err = os.Create(filepath.Join(dir, fmt.Sprintf("%s %d", name, r.files.Add(1)))); err == nil {
			return f
		}
	}
	panic(err)
}

// logger returns a logger that writes everything to a file.
func (r *recorded) logger(id string) *slog.Logger {
	f := r.file("logs", id)
	r.closers = append(r.closers, f.Close)
	return slog.New(slog.NewTextHandler(f, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// command runs a command as the logged-in user, and records its output.
func (r *recorded) command(stdin string, args ...string) outcome {
	r.t.Helper()
	o := cohort(r.t, stdin, r.env, args...)
	f := r.file("printed", strings.Join(args[:2], " "))
	defer f.Close() //nolint:errcheck // the write's error is checked
	if _, err := f.WriteString(o.out + o.err); err != nil {
		r.t.Error(err)
	}
	return o
}

// print runs a command that prints a token, and returns the output without recording it.
func (r *recorded) print(args ...string) string {
	r.t.Helper()
	o := cohort(r.t, "", r.env, args...)
	o.expect(r.t, 0, "")
	return strings.TrimSpace(o.out)
}

// login logs in as the first admin, and returns the bootstrap token.
func (r *recorded) login() string {
	r.t.Helper()
	r.env = []string{"XDG_CONFIG_HOME=" + r.t.TempDir()}
	path := filepath.Join(r.dir, "c1", "admin.token")
	var text []byte
	poll.Until(r.t, "the first admin's token", func() (ok bool) {
		var err error
		text, err = os.ReadFile(path)
		return err == nil
	})
	r.command("", "login", "--token-file", path, r.addr).expect(r.t, 0, "role admin")
	poll.Until(r.t, "the first admin's token is in no file", func() bool {
		_, err := os.Stat(path)
		return errors.Is(err, fs.ErrNotExist)
	})
	return strings.TrimSpace(string(text))
}

// savedToken returns the personal token that the login saved.
func (r *recorded) savedToken() string {
	r.t.Helper()
	text, err := os.ReadFile(filepath.Join(strings.TrimPrefix(r.env[0], "XDG_CONFIG_HOME="), "cohort", "login.yaml"))
	_, token, ok := strings.Cut(string(text), "token: ")
	if secret, _ := access.ParseToken(token); err != nil || !ok || secret == token {
		r.t.Fatalf("no token is saved: %v", err)
	}
	return strings.TrimSpace(token)
}
