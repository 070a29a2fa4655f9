package vector

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The committed assembly matches the generator's output.
func TestAssembly_MatchesGeneratorOutput(t *testing.T) {
	dir := t.TempDir()
	bin := filepath.Join(dir, "gen")
	command := func(in, name string, args ...string) {
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = in
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
	}
	command(".", "go", "build", "-o", bin, "cohort/kernels/vector/gen")
	command(dir, bin)
	for _, name := range []string{"avx2_amd64.s", "avx512_amd64.s", "asm_amd64.go", "neon_arm64.s", "asm_arm64.go"} {
		committed, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		made, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(made, committed) {
			t.Errorf("%s is not what the generator writes: go generate ./kernels/vector", name)
		}
	}
}
