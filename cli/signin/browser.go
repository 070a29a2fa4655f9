package signin

import (
	"context"
	"os/exec"
	"runtime"
	"syscall"
)

// FindBrowser returns a function that opens a URL in the desktop's browser, or nil if there is no desktop or no
// program that opens URLs.
func FindBrowser(getenv func(string) string) func(ctx context.Context, address string) error {
	name := openerName(runtime.GOOS, getenv)
	if name == "" {
		return nil
	}
	program, err := exec.LookPath(name)
	if err != nil {
		return nil
	}
	return func(ctx context.Context, address string) error {
		// The browser outlives the login, and Ctrl-C does not close it.
		cmd := exec.CommandContext(context.WithoutCancel(ctx), program, address)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		if err := cmd.Start(); err != nil {
			return err
		}
		return cmd.Process.Release()
	}
}

// openerName returns the program that opens URLs on an operating system, or "" if the user is not at its desktop.
func openerName(goos string, getenv func(string) string) string {
	if goos == "darwin" {
		if getenv("SSH_CONNECTION") != "" {
			return ""
		}
		return "open"
	}
	if getenv("DISPLAY") == "" && getenv("WAYLAND_DISPLAY") == "" {
		return ""
	}
	return "xdg-open"
}
