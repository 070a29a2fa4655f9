package worker

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"cohort/dataplane/support/host"
)

// crashMarker is the path of a file that exists while the worker runs, and that contains the machine's boot ID. Only a crash
// of the process leaves the current boot ID behind. A graceful exit removes the file, and a spot instance returns with
// another boot ID or an empty disk. The file needs no fsync, because it need not outlast the kernel.
type crashMarker string

func crashMarkerIn(dataDir string) crashMarker { return crashMarker(filepath.Join(dataDir, "running")) }

// create writes the marker, and reports whether the previous process crashed.
func (m crashMarker) create() (crashed bool, err error) {
	bootID := host.BootID() // without a boot ID, a reboot counts as a crash
	previous, err := os.ReadFile(string(m))
	if err == nil && string(previous) == bootID {
		return true, nil
	}
	return false, os.WriteFile(string(m), []byte(bootID), 0o600)
}

func (m crashMarker) remove() error {
	if err := os.Remove(string(m)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// markRunning creates the crash marker. A failure does not stop the worker, whose disk check reports the cause.
func (n *Node) markRunning() {
	crashed, err := crashMarkerIn(n.cfg.DataDir).create()
	if err != nil {
		n.log.Warn("cannot write the crash marker", "error", err)
	}
	n.isCleanStart = !crashed
}

// markStopped removes the crash marker.
func (n *Node) markStopped() {
	if err := crashMarkerIn(n.cfg.DataDir).remove(); err != nil {
		n.log.Warn("cannot remove the crash marker", "error", err)
	}
}
