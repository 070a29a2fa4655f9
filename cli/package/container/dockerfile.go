package container

import (
	_ "embed" // for the Dockerfile
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

//go:embed Dockerfile
var dockerfile string

// runConfig is the "config" object of an OCI image configuration.
type runConfig struct {
	User       string
	Env        []string
	Entrypoint []string
	WorkingDir string
}

// A build is the state of an image after some instructions of a Dockerfile.
type build struct {
	binary []byte   // the contents of bin/cohort-linux
	layers [][]byte // tar archives, lowest first
	config runConfig
}

// run applies the instructions of a Dockerfile. It rejects any instruction that it cannot apply exactly as Docker
// would, so that its image cannot silently differ from Docker's.
func (b *build) run(text string) error {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := b.apply(line); err != nil {
			return fmt.Errorf("apply the Dockerfile line %q: %w", line, err)
		}
	}
	return nil
}

func (b *build) apply(line string) error {
	instruction, argument, _ := strings.Cut(line, " ")
	literal := !strings.ContainsAny(argument, " \t$\"'\\") // a single word that Docker does not expand
	switch {
	case line == "FROM scratch":
		b.layers = nil
		b.config = runConfig{}
	case line == "ADD bin/rootfs.tar /":
		return b.addLayer(RootFS())
	case line == "COPY bin/cohort-linux /usr/bin/cohort":
		return b.addLayer(archive(
			entry{name: "usr/", mode: 0o755},
			entry{name: "usr/bin/", mode: 0o755},
			entry{name: "usr/bin/cohort", mode: 0o755, data: b.binary},
		))
	case instruction == "ENV" && literal:
		b.config.Env = append(b.config.Env, argument)
	case instruction == "USER" && literal:
		b.config.User = argument
	case instruction == "WORKDIR" && literal:
		b.config.WorkingDir = argument
	case instruction == "ENTRYPOINT":
		return json.Unmarshal([]byte(argument), &b.config.Entrypoint)
	default:
		return fmt.Errorf("%w: add it to cli/package/container/dockerfile.go", errors.ErrUnsupported)
	}
	return nil
}

func (b *build) addLayer(layer []byte, err error) error {
	b.layers = append(b.layers, layer)
	return err
}
