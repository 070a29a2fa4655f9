package state_test

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// applyAt applies a command at a time in milliseconds, and returns its outcome.
func applyAt(t *testing.T, s *state.Store, now int64, n wire.Number, body any) wire.Outcome {
	t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		t.Fatal(err)
	}
	env.Time = now
	return s.Apply(s.Read().Index()+1, env)
}

func newTokenRecord(name string, expires int64) wire.PutToken {
	hash := access.HashSecret(name)
	return wire.PutToken{Token: wire.Token{ID: access.TokenID(hash), Name: name, Role: wire.AccessViewer, Hash: hash, Expires: expires}}
}

func TestPutToken_DeletesLongExpiredTokens(t *testing.T) {
	const day = 24 * 3600 * 1000
	s := state.New()
	for name, expires := range map[string]int64{"short": day, "long": 20 * day, "ever": 0} {
		if out := applyAt(t, s, 1, wire.CmdPutToken, newTokenRecord(name, expires)); out.Code != wire.OK {
			t.Fatal(out.Error)
		}
	}
	applyAt(t, s, 10*day, wire.CmdPutToken, newTokenRecord("next", 0))
	for name, want := range map[string]bool{"short": false, "long": true, "ever": true, "next": true} {
		if _, ok := s.Read().TokenOf(access.HashSecret(name)); ok != want {
			t.Errorf("%s is known: %t", name, ok)
		}
	}
	if out := applyAt(t, s, 10*day, wire.CmdPutToken, newTokenRecord("next", 0)); out.Code != wire.CodeConflict {
		t.Errorf("the same token again: %+v", out)
	}
}

// If two leaders both try to create the next CA, only one succeeds. Each new CA gives the earlier CAs an expiry time.
func TestPutAuthority_RejectsConcurrentRotationAndExpiresEarlierCAs(t *testing.T) {
	s := state.New()
	put := func(id, after string, since, until int64) wire.Code {
		return applyAt(t, s, since, wire.CmdPutAuthority, wire.PutAuthority{Authority: wire.Authority{ID: id, Since: since}, After: after, Until: until}).Code
	}
	for _, c := range []struct {
		id, after    string
		since, until int64
		want         wire.Code
	}{
		{"a", "", 1, 0, wire.OK},
		{"b", "", 2, 0, wire.CodeConflict},
		{"b", "a", 2, 100, wire.OK},
		{"c", "a", 3, 100, wire.CodeConflict},
		{"c", "b", 3, 50, wire.OK},
		{"d", "c", 60, 90, wire.OK},
	} {
		if got := put(c.id, c.after, c.since, c.until); got != c.want {
			t.Errorf("%s after %q: %q, want %q", c.id, c.after, got, c.want)
		}
	}
	all := s.Read().Authorities(nil)
	if len(all) != 2 || all[0].ID != "d" || all[0].Until != 0 || all[1].ID != "c" || all[1].Until != 90 {
		t.Errorf("%+v", all)
	}
}

// A restore keeps the cluster's own tokens, so a token that was revoked after the backup stays revoked.
func TestWriteRestored_KeepsCurrentTokensInsteadOfBackedUpTokens(t *testing.T) {
	t.Parallel()
	saved, own, restored := state.New(), state.New(), state.New()
	for s, name := range map[*state.Store]string{saved: "revoked since", own: "admin"} {
		if out := applyAt(t, s, 1, wire.CmdPutToken, newTokenRecord(name, 0)); out.Code != wire.OK {
			t.Fatal(out.Error)
		}
	}
	var text bytes.Buffer
	if _, err := saved.Read().WriteRestored(&text, own.Read()); err != nil {
		t.Fatal(err)
	}
	if err := restored.Restore(&text); err != nil {
		t.Fatal(err)
	}
	if all := restored.Read().Tokens(nil); len(all) != 1 || all[0].Name != "admin" {
		t.Errorf("%+v", all)
	}
}

func TestPutAuthority_KeepsRetiredCertificatesFromFeatureLevel(t *testing.T) {
	for level, want := range map[int][]wire.Authority{
		featurelevel.RetiredAuthorities - 1: {},
		featurelevel.RetiredAuthorities:     {{ID: "a", Cert: []byte("cert"), Cross: []byte("cross"), Since: 10, Until: 21}},
	} {
		s := newLogAt(t, level).s
		previous := ""
		for k, id := range []string{"a", "b", "c"} {
			now := int64(10 * (k + 1))
			a := wire.Authority{ID: id, Cert: []byte("cert"), Cross: []byte("cross"), Key: []byte("key"), Gossip: []byte("key"), Since: now}
			applyAt(t, s, now, wire.CmdPutAuthority, wire.PutAuthority{Authority: a, After: previous, Until: now + 1})
			previous = id
		}
		if diff := cmp.Diff(want, s.Read().Authorities(nil)[2:]); diff != "" {
			t.Errorf("retired CAs at level %d (-want +got):\n%s", level, diff)
		}
	}
}
