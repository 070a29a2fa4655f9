package systemtest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

// A login with the bootstrap token saves a personal token before it revokes the bootstrap token. If the login fails
// between these steps, a second login reuses the saved token.
func TestLogin_BootstrapTokenLoginCanBeRetried(t *testing.T) {
	t.Parallel()
	first := access.NewSecret()
	id := access.TokenID(access.HashSecret(first))
	revoke := "POST /v1/tokens/" + id + "/revoke"
	f, url := newFake(t, map[string][]any{
		"GET /v1/whoami":  {wire.WhoAmI{Name: wire.FirstAdmin, Role: wire.AccessAdmin}, wire.WhoAmI{Name: "ann", Role: wire.AccessAdmin}, wire.WhoAmI{Name: wire.FirstAdmin, Role: wire.AccessAdmin}},
		"GET /v1/ca":      {wire.CAReply{}},
		"POST /v1/tokens": {wire.SubmitReply{}},
		revoke:            {&wire.Error{Code: wire.CodeInternal, Message: "the disk is full"}, wire.SubmitReply{}},
	})
	home := t.TempDir()
	login := func() outcome {
		return cohort(t, access.FormatToken(first, ""), []string{"USER=ann", "XDG_CONFIG_HOME=" + home}, "login", "--token-file", "-", url)
	}
	kept := func() string {
		text, err := os.ReadFile(filepath.Join(home, "cohort", "login.yaml"))
		if err != nil || strings.Contains(string(text), first) {
			t.Errorf("the login is not kept with a token of its own: %v", err)
		}
		return string(text)
	}
	login().expect(t, 1, "log in again")
	before := kept()
	secret, _ := access.ParseToken(strings.TrimSpace(before[strings.LastIndex(before, " "):]))
	own := wire.Token{ID: access.TokenID(access.HashSecret(secret)), Name: "ann", Role: wire.AccessAdmin, By: wire.FirstAdmin}
	f.mu.Lock()
	f.answers["GET /v1/tokens"] = []any{[]wire.Token{own}}
	made := slices.Index(f.requests, "POST /v1/tokens")
	if made < 0 || made > slices.Index(f.requests, revoke) {
		t.Errorf("requests: %v", f.requests)
	}
	f.mu.Unlock()
	login().expect(t, 0, "logged in")
	if kept() != before || slices.Contains(f.requests[slices.Index(f.requests, revoke)+1:], "POST /v1/tokens") {
		t.Errorf("the token of the interrupted login is not used: %v", f.requests)
	}
}
