package cli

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

// savedLogin is a cluster that the user has logged in to.
type savedLogin struct {
	Addr  string `yaml:"addr"` // in the format of --addr
	Token string `yaml:"token"`
}

// logins is the content of the file that "cohort login" writes, with the most recent login first. Only the file's owner
// can read it.
type logins struct {
	Clusters []savedLogin `yaml:"clusters"`
}

const loginsFile = "login.yaml"

// loginsPath returns the path of the logins file, which is next to the user's settings file. It returns "" if the user
// has no configuration directory.
func (p *program) loginsPath() string {
	files := p.files()
	if len(files) < 2 {
		return ""
	}
	return filepath.Join(filepath.Dir(files[1]), loginsFile)
}

func (p *program) readLogins() (l logins, err error) {
	path := p.loginsPath()
	text, err := os.ReadFile(path)
	if path == "" || errors.Is(err, fs.ErrNotExist) || (err == nil && len(strings.TrimSpace(string(text))) == 0) {
		return l, nil
	}
	if err != nil {
		return l, fmt.Errorf("read logins: %w", err)
	}
	return l, jobfile.ParseStrict(path, text, &l)
}

// saveLogin saves a login at the top of the file, replacing any earlier login to the same cluster.
func (p *program) saveLogin(next savedLogin) error {
	path := p.loginsPath()
	if path == "" {
		return errors.New("cannot save the login because neither XDG_CONFIG_HOME nor HOME is set; set COHORT_TOKEN instead")
	}
	l, err := p.readLogins()
	if err != nil {
		return err
	}
	l.Clusters = slices.DeleteFunc(l.Clusters, func(old savedLogin) bool { return sharesAddress(old.Addr, next.Addr) })
	text, err := yaml.Marshal(logins{append([]savedLogin{next}, l.Clusters...)})
	if err != nil {
		return fmt.Errorf("write logins: %w", err)
	}
	if err := durable.MakeDir(filepath.Dir(path)); err != nil {
		return fmt.Errorf("write logins: %w", err)
	}
	return durable.WriteFile(p.disk, path, text)
}

// loginTo returns the saved login that shares an address with the comma-separated list addr, or the zero value if there
// is none.
func (l logins) loginTo(addr string) savedLogin {
	k := slices.IndexFunc(l.Clusters, func(c savedLogin) bool { return sharesAddress(c.Addr, addr) })
	if k < 0 {
		return savedLogin{}
	}
	return l.Clusters[k]
}

// sharesAddress reports whether two lists of addresses have one in common.
func sharesAddress(a, b string) bool {
	all, err := splitAddresses(a)
	others, otherErr := splitAddresses(b)
	return err == nil && otherErr == nil && slices.ContainsFunc(all, func(x string) bool {
		return slices.ContainsFunc(others, func(y string) bool { return hostAndPort(x) == hostAndPort(y) })
	})
}

// hostAndPort strips the scheme from an address.
func hostAndPort(addr string) string {
	_, rest, ok := strings.Cut(addr, "://")
	if !ok {
		return addr
	}
	return rest
}
