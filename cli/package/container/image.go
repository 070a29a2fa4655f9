// Package container builds the CPU image from the Dockerfile in this directory, without a base image or a daemon.
package container

import (
	"bytes"
	"crypto/sha256"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// tagPattern matches [HOST[:PORT]/]NAME:TAG.
var tagPattern = regexp.MustCompile(`^([\w.-]+(:\d+)?/)?[a-z0-9][a-z0-9._/-]*:\w[\w.-]{0,127}$`)

// WithVersion returns a tag, and the tag of the same image name for a version of cohort. A tag cannot contain "+", so it gets "-".
func WithVersion(tag, version string) []string {
	name := tag[:strings.LastIndex(tag, ":")+1]
	return slices.Compact([]string{tag, name + strings.ReplaceAll(version, "+", "-")})
}

// Image returns the image of a static Linux binary as an archive for "docker load" and "ctr images import". The same
// binary and tags always give the same bytes.
func Image(binary []byte, tags ...string) ([]byte, error) {
	for _, tag := range tags {
		if !tagPattern.MatchString(tag) {
			return nil, fmt.Errorf("invalid tag %q: use NAME:TAG with a lowercase name, such as cohort:latest", tag)
		}
	}
	arch, err := architecture(binary)
	if err != nil {
		return nil, err
	}
	b := build{binary: binary}
	if err := b.run(dockerfile); err != nil {
		return nil, err
	}
	var entries []entry
	var layerNames, diffIDs []string
	for _, layer := range b.layers {
		sum := fmt.Sprintf("%x", sha256.Sum256(layer))
		entries = append(entries, entry{name: sum + ".tar", mode: 0o644, data: layer})
		layerNames = append(layerNames, sum+".tar")
		diffIDs = append(diffIDs, "sha256:"+sum)
	}
	config, err := json.Marshal(map[string]any{
		"architecture": arch, "os": "linux", "created": "1970-01-01T00:00:00Z", "config": b.config,
		"rootfs": map[string]any{"type": "layers", "diff_ids": diffIDs},
	})
	if err != nil {
		return nil, fmt.Errorf("encode the image configuration: %w", err)
	}
	configName := fmt.Sprintf("%x.json", sha256.Sum256(config))
	manifest, err := json.Marshal([]map[string]any{{"Config": configName, "RepoTags": tags, "Layers": layerNames}})
	if err != nil {
		return nil, fmt.Errorf("encode the manifest: %w", err)
	}
	return archive(append(entries,
		entry{name: configName, mode: 0o644, data: config},
		entry{name: "manifest.json", mode: 0o644, data: manifest},
	)...)
}

// architecture returns the OCI architecture of a binary, or an error if the binary cannot run in the image.
func architecture(binary []byte) (string, error) {
	f, err := elf.NewFile(bytes.NewReader(binary))
	if err != nil {
		return "", fmt.Errorf("the binary is not a Linux executable: %w", err)
	}
	for _, segment := range f.Progs {
		if segment.Type == elf.PT_INTERP {
			return "", errors.New("the binary is dynamically linked, but the image has no C library: use make image, or Dockerfile.gpu for the GPU binary")
		}
	}
	arch, ok := map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_AARCH64: "arm64"}[f.Machine]
	if !ok {
		return "", fmt.Errorf("unsupported architecture %v: build the binary for amd64 or arm64", f.Machine)
	}
	return arch, nil
}
