package signin

import "testing"

func TestOpenerName_DependsOnSystemAndSession(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ goos, variable, want string }{
		{"linux", "", ""},
		{"linux", "DISPLAY", "xdg-open"},
		{"linux", "WAYLAND_DISPLAY", "xdg-open"},
		{"darwin", "", "open"},
		{"darwin", "DISPLAY", "open"},
		{"darwin", "SSH_CONNECTION", ""},
	} {
		getenv := func(name string) string { return map[string]string{c.variable: "set"}[name] }
		if got := openerName(c.goos, getenv); got != c.want {
			t.Errorf("%s with %q set: got %q, want %q", c.goos, c.variable, got, c.want)
		}
	}
}
