package session

import (
	"errors"
	"os/user"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// Client connects to the cluster that --addr names.
func (p *Session) Client(c *cli.Context) (*client.Client, error) {
	addr := c.String("addr")
	if addr == DefaultAddr {
		addr = HostAndPort(addr) // drop the scheme: the token determines whether the cluster uses TLS
	}
	addrs, err := SplitAddresses(addr)
	if err != nil {
		return nil, err
	}
	token, err := p.Token(c)
	if err != nil {
		return nil, err
	}
	return p.ConnectAs(token, addrs...), nil
}

// Connect returns a client without a token. Main closes the client.
func (p *Session) Connect(addrs ...string) *client.Client { return p.ConnectAs("", addrs...) }

// ConnectAs returns a client that authenticates with the token. Main closes the client.
func (p *Session) ConnectAs(token string, addrs ...string) *client.Client {
	c := client.New(addrs, client.Options{Actor: p.Actor(), Token: token, OnTooOld: p.WarnTooOld, OnSilent: func(addr string) {
		if _, said := p.unresponsive.LoadOrStore(addr, true); !said {
			p.Inform("%s accepts connections but does not respond", addr)
		}
	}})
	p.Clients = append(p.Clients, c)
	return c
}

// WarnTooOld says once that the cluster is newer than this binary, which may therefore omit or misread its data.
func (p *Session) WarnTooOld(reason error) {
	p.tooOld.Do(func() { p.Inform("warning: %v", reason) })
}

// Actor returns the user name that the cluster records with each write.
func (p *Session) Actor() string {
	if name := p.Env["USER"]; name != "" {
		return name
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return "unknown"
}

// DefaultAddr is the default of --addr.
const DefaultAddr = "http://127.0.0.1:7070"

// SplitAddresses splits the comma-separated value of --addr. Addresses may omit the scheme, in which case client.New
// chooses it based on the token.
func SplitAddresses(list string) ([]string, error) {
	var addrs []string
	for a := range strings.SplitSeq(list, ",") {
		a = strings.TrimRight(strings.TrimSpace(a), "/")
		if a == "" {
			continue
		}
		if strings.Contains(a, "://") && !strings.HasPrefix(a, "http://") && !strings.HasPrefix(a, "https://") {
			return nil, exitcode.Usagef("--addr %q: want HOST:PORT or http://HOST:PORT", a)
		}
		addrs = append(addrs, a)
	}
	if len(addrs) == 0 {
		return nil, exitcode.Usagef("--addr is empty: want HOST:PORT or http://HOST:PORT")
	}
	return addrs, nil
}

// Timing of the commands that follow a job or a deployment.
const (
	FollowEvery = 500 * time.Millisecond // polling interval for a followed job
	FollowAway  = 5 * time.Minute        // maximum time to wait for an unreachable coordinator
)

// AddrFlag returns the --addr flag that a suggested command needs to reach the same cluster, or "" if it needs none.
func (p *Session) AddrFlag(c *cli.Context) string {
	if a := c.String("addr"); a != DefaultAddr && p.Env["COHORT_ADDR"] == "" {
		return " --addr " + a
	}
	return ""
}

// IsUnreachable reports whether err means that the cluster is temporarily unreachable or has no leader.
func IsUnreachable(err error) bool {
	if reply, ok := errors.AsType[*wire.Error](err); ok {
		return reply.Code == wire.CodeNoLeader
	}
	return exitcode.ClassOf(err) == exitcode.Unavailable
}

// IsNotFound reports whether the API responded that the resource does not exist.
func IsNotFound(err error) bool {
	reply, ok := errors.AsType[*wire.Error](err)
	return ok && reply.Code == wire.CodeNotFound
}
