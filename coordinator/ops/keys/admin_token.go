package keys

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable"
)

// AdminTokenFile is the file in the data directory that holds the first admin's token. The coordinator that bootstraps
// a TLS cluster writes it, readable only by its owner. The file exists as long as the token is valid.
const AdminTokenFile = "admin.token"

// newAdminTokenFile holds the first admin's token until the token is committed, and is then renamed to AdminTokenFile.
const newAdminTokenFile = AdminTokenFile + ".new"

// needsFirstAdmin reports whether nobody could administer a cluster that has just got its first CA. Tokens for applications may
// precede the CA. A later token shows that the cluster is in use, and its admins may have chosen to rely on single sign-on.
func needsFirstAdmin(tokens []*wire.Token, first wire.Authority) bool {
	return !slices.ContainsFunc(tokens, func(t *wire.Token) bool { return t.Role == wire.AccessAdmin || t.Created >= first.Since })
}

// generateAdminToken generates the first admin's token, or reuses the token from an earlier call, and returns the
// command that registers it. The token is written to disk first, because it is the only way to access the cluster once
// the command is committed.
func (s *Service) generateAdminToken(authority string) (wire.PutToken, error) {
	path := filepath.Join(s.DataDir, newAdminTokenFile)
	secret, err := readTokenSecret(path)
	if err != nil {
		return wire.PutToken{}, err
	}
	if secret == "" {
		secret = access.NewSecret()
		if err := durable.WriteFile(s.disk, path, []byte(access.FormatToken(secret, authority)+"\n")); err != nil {
			return wire.PutToken{}, err
		}
	}
	hash := access.HashSecret(secret)
	return wire.PutToken{Token: wire.Token{
		ID: access.TokenID(hash), Name: wire.FirstAdmin, Role: wire.AccessAdmin, Hash: hash, By: "coordinator " + s.ID, Created: time.Now().UnixMilli(),
	}}, nil
}

// readTokenSecret returns the secret of the token in a file, or "" if there is none.
func readTokenSecret(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read admin token: %w", err)
	}
	secret, _ := access.ParseToken(strings.TrimSpace(string(text)))
	return secret, nil
}

// adminTokenInterval is how often the token file is checked while the state is unchanged, since the token may expire.
// adminTokenRetry is the delay after an error.
const (
	adminTokenInterval = time.Minute
	adminTokenRetry    = time.Second
)

// maintainAdminToken keeps AdminTokenFile up to date until ctx ends.
func (s *Service) maintainAdminToken(ctx context.Context) {
	for ctx.Err() == nil {
		v := s.State.Read()
		on := &state.Watch{}
		interval := adminTokenInterval
		v.Tokens(on)
		if err := s.updateAdminTokenFile(ctx, v); err != nil {
			if reply, ok := errors.AsType[*wire.Error](err); ctx.Err() == nil && (!ok || reply.Code != wire.CodeNoLeader) {
				s.Log.Warn("the initial admin token file is out of date", "error", err)
			}
			interval = adminTokenRetry
		}
		wait, cancel := context.WithTimeout(ctx, interval)
		_ = on.Wait(wait) // a change and a timeout both lead to another check
		cancel()
	}
}

// updateAdminTokenFile creates AdminTokenFile once the token is committed, and removes it once the token is revoked or
// has expired.
func (s *Service) updateAdminTokenFile(ctx context.Context, v *state.View) error {
	path := filepath.Join(s.DataDir, AdminTokenFile)
	next := filepath.Join(s.DataDir, newAdminTokenFile)
	secret, err := readTokenSecret(next)
	if err != nil {
		return err
	}
	if _, known := v.TokenOf(access.HashSecret(secret)); known {
		if err := durable.Rename(s.disk, next, path); err != nil {
			return fmt.Errorf("write admin token: %w", err)
		}
		s.Log.Info("the initial admin token was written to a file", "path", path)
	}
	if secret, err = readTokenSecret(path); err != nil || secret == "" {
		return err
	}
	id := access.TokenID(access.HashSecret(secret))
	usable := func(t wire.Token) bool { return t.ID == id && (t.Expires == 0 || time.Now().UnixMilli() < t.Expires) }
	if slices.ContainsFunc(v.Tokens(nil), func(t *wire.Token) bool { return usable(*t) }) {
		return nil
	}
	// The local state may be far behind after a restart, so ask the leader.
	all, err := s.Tokens(ctx)
	if err != nil || slices.ContainsFunc(all, usable) {
		return err
	}
	if err := os.Remove(path); err != nil {
		return fmt.Errorf("remove admin token: %w", err)
	}
	s.Log.Info("the initial admin token is no longer valid; its file was removed", "path", path)
	return nil
}
