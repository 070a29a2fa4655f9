package session

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/storage/durable"
)

// SavedLogin is a cluster that the user has logged in to.
type SavedLogin struct {
	Addr  string `yaml:"addr"` // in the format of --addr
	Token string `yaml:"token"`
}

// Logins is the content of the file that "cohort login" writes, with the most recent login first. Only the file's owner
// can read it.
type Logins struct {
	Clusters []SavedLogin `yaml:"clusters"`
}

const loginsFile = "login.yaml"

// LoginsPath returns the path of the logins file, which is next to the user's settings file. It returns "" if the user
// has no configuration directory.
func (p *Session) LoginsPath() string {
	dir := p.configDir()
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, loginsFile)
}

// ReadLogins reads the saved logins. A missing file has none.
func (p *Session) ReadLogins() (l Logins, err error) {
	path := p.LoginsPath()
	text, err := os.ReadFile(path)
	if path == "" || errors.Is(err, fs.ErrNotExist) || (err == nil && len(strings.TrimSpace(string(text))) == 0) {
		return l, nil
	}
	if err != nil {
		return l, fmt.Errorf("read logins: %w", err)
	}
	return l, jobfile.ParseStrict(path, text, &l)
}

// SaveLogin saves a login at the top of the file, replacing any earlier login to the same cluster.
func (p *Session) SaveLogin(next SavedLogin) error {
	path := p.LoginsPath()
	if path == "" {
		return errors.New("cannot save the login because neither XDG_CONFIG_HOME nor HOME names a usable directory; set COHORT_TOKEN instead")
	}
	l, err := p.ReadLogins()
	if err != nil {
		return err
	}
	l.Clusters = slices.DeleteFunc(l.Clusters, func(old SavedLogin) bool { return sharesAddress(old.Addr, next.Addr) })
	text, err := yaml.Marshal(Logins{append([]SavedLogin{next}, l.Clusters...)})
	if err != nil {
		return fmt.Errorf("write logins: %w", err)
	}
	if err := durable.MakeDir(filepath.Dir(path)); err != nil {
		return fmt.Errorf("write logins: %w", err)
	}
	return durable.WriteFile(p.Disk, path, text)
}

// LoginTo returns the saved login that shares an address with the comma-separated list addr, or the zero value if there
// is none.
func (l Logins) LoginTo(addr string) SavedLogin {
	k := slices.IndexFunc(l.Clusters, func(c SavedLogin) bool { return sharesAddress(c.Addr, addr) })
	if k < 0 {
		return SavedLogin{}
	}
	return l.Clusters[k]
}

// sharesAddress reports whether two lists of addresses have one in common.
func sharesAddress(a, b string) bool {
	all, err := SplitAddresses(a)
	others, otherErr := SplitAddresses(b)
	return err == nil && otherErr == nil && slices.ContainsFunc(all, func(x string) bool {
		return slices.ContainsFunc(others, func(y string) bool { return HostAndPort(x) == HostAndPort(y) })
	})
}

// HostAndPort strips the scheme from an address.
func HostAndPort(addr string) string {
	_, rest, ok := strings.Cut(addr, "://")
	if !ok {
		return addr
	}
	return rest
}
