package main

import (
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

const disassembler = "aarch64-linux-gnu-objdump"

// disassemble returns the text of each instruction, with single spaces.
func disassemble(t *testing.T, code []byte) []string {
	t.Helper()
	if _, err := exec.LookPath(disassembler); err != nil {
		t.Skipf("%s is missing: .ci/arm installs it and runs this test", disassembler)
	}
	file := filepath.Join(t.TempDir(), "code")
	if err := os.WriteFile(file, code, 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), disassembler, "-Dz", "-b", "binary", "-m", "aarch64", file).Output()
	if err != nil {
		t.Fatal(err)
	}
	var instructions []string
	for _, m := range regexp.MustCompile(`(?m)^ *[0-9a-f]+:\t[0-9a-f]{8} \t(.*)$`).FindAllSubmatch(out, -1) {
		instructions = append(instructions, strings.Join(strings.Fields(string(m[1])), " "))
	}
	return instructions
}

// Every raw word of the kernels is the instruction that its comment names.
func TestNEONWords_MatchDisassembler(t *testing.T) {
	source := string(assembleNEONKernels().source())
	words := regexp.MustCompile(`WORD \$0x([0-9a-f]{8}) // (.*)`).FindAllStringSubmatch(source, -1)
	var code []byte
	for _, m := range words {
		word, err := strconv.ParseUint(m[1], 16, 32)
		if err != nil {
			t.Fatal(err)
		}
		code = binary.LittleEndian.AppendUint32(code, uint32(word))
	}
	got := disassemble(t, code)
	if want := strings.Count(source, "WORD"); len(got) != want || want == 0 {
		t.Fatalf("got %d instructions, want %d", len(got), want)
	}
	for k, m := range words {
		if got[k] != m[2] {
			t.Fatalf("word %s: got %q, want %q", m[1], got[k], m[2])
		}
	}
	t.Logf("checked %d words", len(words))
}

func TestNEONEncodings_AreAllUsed(t *testing.T) {
	source := assembleNEONKernels().source()
	for name, e := range neonEncodings {
		if !regexp.MustCompile("// " + strings.ReplaceAll(regexp.QuoteMeta(e.syntax), "%d", `\d+`)).Match(source) {
			t.Errorf("no kernel uses %s, so the disassembler does not check it", name)
		}
	}
}

// R18 belongs to macOS, and R27 to R30 to Go. Linux would not notice a kernel that changes R18.
func TestNEONKernels_LeaveReservedRegistersAlone(t *testing.T) {
	reserved := regexp.MustCompile(`.*\b(R18|R18_PLATFORM|R27|R28|g|R29|R30|LR|RSP)\b.*`)
	if line := reserved.Find(assembleNEONKernels().source()); line != nil {
		t.Errorf("got %q, want no reserved register", line)
	}
}
