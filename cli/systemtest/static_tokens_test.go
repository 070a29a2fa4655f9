package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/dataplane/support/poll"
)

func TestLogin_StaticAdminTokenYieldsPersonalToken(t *testing.T) {
	t.Parallel()
	token := strings.Repeat("0123456789abcdef", 3)
	file := write(t, "admin-token", token+"\n")
	c := &secureCluster{t: t, dir: t.TempDir()}
	c.env = []string{"XDG_CONFIG_HOME=" + filepath.Join(c.dir, "home")}
	c.coordinator("c1", "static_tokens: {admin: \"file:"+file+"\"}\n")
	forwarded := strings.Replace(c.http[0], "127.0.0.1", "localhost", 1) // as with kubectl port-forward
	listTokens := func() outcome {
		return cohort(t, "", []string{"COHORT_TOKEN=" + token}, "token", "list", "--addr", forwarded)
	}
	poll.Until(t, "the static token works", func() bool { return listTokens().code == 0 })

	for range 2 {
		c.run("login", "--token-file", file, forwarded).expect(t, 0, "role admin")
	}
	c.run("job", "list").expect(t, 0, "")
	if out := listTokens().out; strings.Count(out, "static admin") != 1 {
		t.Errorf("got the tokens\n%s\nwant one that the static admin created", out)
	}
	saved, err := os.ReadFile(filepath.Join(c.dir, "home", "cohort", "login.yaml"))
	if err != nil || strings.Contains(string(saved), token) {
		t.Errorf("got the saved login %q, %v; want a personal token", saved, err)
	}
	cohort(t, "", []string{"COHORT_TOKEN=x" + token}, "job", "list", "--addr", forwarded).expect(t, 7, "static_tokens")
}
