package device

import (
	"errors"
	"io/fs"
)

// explainUnusedDevice returns an error if the machine has an NVIDIA device, which a binary without GPU support cannot use.
func explainUnusedDevice(root fs.FS) error {
	if _, err := fs.Stat(root, "dev/nvidiactl"); err != nil {
		return nil //nolint:nilerr // the machine has no NVIDIA device
	}
	return errors.New(`/dev/nvidiactl exists, but this binary was built without GPU support: see "cohort docs gpu"`)
}
