package container

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"debug/elf"
	"encoding/binary"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// executable returns the headers of an ELF file with one segment.
func executable(t *testing.T, machine elf.Machine, segment elf.ProgType) []byte {
	t.Helper()
	headers := struct {
		File    elf.Header64
		Segment elf.Prog64
	}{
		elf.Header64{Type: uint16(elf.ET_EXEC), Machine: uint16(machine), Version: 1, Phoff: 64, Phentsize: 56, Phnum: 1},
		elf.Prog64{Type: uint32(segment)},
	}
	copy(headers.File.Ident[:], elf.ELFMAG+"\x02\x01\x01") // 64 bits, little-endian, version 1
	data, err := binary.Append(nil, binary.LittleEndian, headers)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

type file struct {
	*tar.Header
	data []byte
}

// untar returns the files of the archives by name. A later archive replaces the files of an earlier archive.
func untar(t *testing.T, archives ...[]byte) map[string]file {
	t.Helper()
	files := map[string]file{}
	for _, data := range archives {
		for r := tar.NewReader(bytes.NewReader(data)); ; {
			header, err := r.Next()
			if errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
			contents, err := io.ReadAll(r)
			if err != nil {
				t.Fatal(err)
			}
			if header.ModTime.Unix() != 0 {
				t.Errorf("%s has the time %v, want the epoch so that builds are reproducible", header.Name, header.ModTime)
			}
			files[header.Name] = file{header, contents}
		}
	}
	return files
}

func TestImage_HasTheDockerfilesFilesAndConfiguration(t *testing.T) {
	program := executable(t, elf.EM_AARCH64, elf.PT_LOAD)
	data, err := Image(program, WithVersion("localhost:5000/cohort:v1", "1.9.0+20300201.a1")...)
	if err != nil {
		t.Fatal(err)
	}
	outer := untar(t, data)
	var manifests []struct {
		Config           string
		RepoTags, Layers []string
	}
	if err := json.Unmarshal(outer["manifest.json"].data, &manifests); err != nil || len(manifests) != 1 {
		t.Fatalf("got %d manifests and error %v, want 1 manifest", len(manifests), err)
	}
	wantTags := []string{"localhost:5000/cohort:v1", "localhost:5000/cohort:1.9.0-20300201.a1"}
	if diff := cmp.Diff(wantTags, manifests[0].RepoTags); diff != "" {
		t.Errorf("tags (-want +got):\n%s", diff)
	}
	var layers [][]byte
	var digests []any
	for _, name := range manifests[0].Layers {
		layers, digests = append(layers, outer[name].data), append(digests, fmt.Sprintf("sha256:%x", sha256.Sum256(outer[name].data)))
	}
	var config map[string]any
	if err := json.Unmarshal(outer[manifests[0].Config].data, &config); err != nil {
		t.Fatal(err)
	}
	want := map[string]any{
		"architecture": "arm64", "os": "linux", "created": "1970-01-01T00:00:00Z",
		"rootfs": map[string]any{"type": "layers", "diff_ids": digests},
		"config": map[string]any{
			"User": "65532:65532", "WorkingDir": "/home/nonroot", "Entrypoint": []any{"/usr/bin/cohort"},
			"Env": []any{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
		},
	}
	if diff := cmp.Diff(want, config); diff != "" {
		t.Errorf("configuration (-want +got):\n%s", diff)
	}
	files := untar(t, layers...)
	for name, want := range map[string]string{"usr/bin/cohort": "0:0 755", "home/nonroot/": "65532:65532 700", "tmp/": "0:0 1777"} {
		if f, ok := files[name]; !ok {
			t.Errorf("%s is missing", name)
		} else if got := fmt.Sprintf("%d:%d %o", f.Uid, f.Gid, f.Mode); got != want {
			t.Errorf("%s has the owner and mode %s, want %s", name, got, want)
		}
	}
	if !bytes.Equal(files["usr/bin/cohort"].data, program) {
		t.Error("/usr/bin/cohort differs from the binary")
	}
}

func TestRootFS_HasPublicCARoots(t *testing.T) {
	data, err := RootFS()
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	roots := untar(t, data)["etc/ssl/certs/ca-certificates.crt"].data
	for block, rest := pem.Decode(roots); block != nil; block, rest = pem.Decode(rest) {
		root, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, root.Subject.CommonName)
	}
	for _, want := range []string{"ISRG Root X1", "Amazon Root CA 1", "DigiCert Global Root G2", "GTS Root R1"} {
		if !slices.Contains(names, want) {
			t.Errorf("%s is not among the %d roots", want, len(names))
		}
	}
}

func TestImage_RejectsInvalidInput(t *testing.T) {
	static := executable(t, elf.EM_X86_64, elf.PT_LOAD)
	for name, c := range map[string]struct {
		binary []byte
		tag    string
	}{
		"dynamically linked": {executable(t, elf.EM_X86_64, elf.PT_INTERP), "cohort:latest"},
		"other architecture": {executable(t, elf.EM_SPARCV9, elf.PT_LOAD), "cohort:latest"},
		"script":             {[]byte("#!/bin/sh\n"), "cohort:latest"},
		"no tag":             {static, "localhost:5000/cohort"},
		"uppercase name":     {static, "Cohort:latest"},
	} {
		if _, err := Image(c.binary, c.tag); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}

func TestBuild_RejectsInstructionsThatOnlyDockerCanApply(t *testing.T) {
	for _, line := range []string{"FROM debian", "RUN true", "COPY README.md /", "ENV A=$B", "ENV A=1 B=2", "EXPOSE 7070"} {
		if err := new(build).run(line); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("%s: got error %v, want %v", line, err, errors.ErrUnsupported)
		}
	}
}
