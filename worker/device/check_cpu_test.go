package device

import (
	"errors"
	"testing"

	"cohort/kernels/cpu"
)

func TestCheckCPU_PassesOnEveryPath(t *testing.T) {
	t.Parallel()
	for _, path := range []cpu.Path{cpu.Portable, cpu.AVX2, cpu.AVX512, cpu.NEON, "unknown"} {
		if err := CheckCPU(path); err != nil {
			t.Errorf("%s: got %v, want no error", path, err)
		}
	}
}

func TestCheckCPU_ComparesEveryModel(t *testing.T) {
	t.Parallel()
	for k, answer := range knownAnswers() {
		answers := knownAnswers()
		answers[k].digest = "0000000000000000"
		if err := checkAnswers(cpu.Best(), answers); !errors.Is(err, ErrWrongCPU) {
			t.Errorf("with another answer for %s: got %v, want %v", answer.name, err, ErrWrongCPU)
		}
	}
}

func BenchmarkCheckCPU(b *testing.B) {
	for _, path := range []cpu.Path{cpu.Best(), cpu.Portable} {
		b.Run(string(path), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := CheckCPU(path); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
