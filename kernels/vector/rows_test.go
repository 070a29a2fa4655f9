package vector

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"cohort/dataplane/support/seedtest"
	"cohort/kernels"
)

func same(a, b float32) bool { return a == b || a != a && b != b }

// Add and Positive match the portable path, including for NaN and both zeros.
func TestAddAndPositive_MatchPortablePath(t *testing.T) {
	seed := seedtest.Seed(t)
	r := rand.New(rand.NewPCG(seed, 1))
	special := []float32{0, float32(math.Copysign(0, -1)), float32(math.NaN()), -float32(math.NaN()), float32(math.Inf(1)), float32(math.Inf(-1))}
	draw := func(n int) []float32 {
		v := make([]float32, n)
		for k := range v {
			if v[k] = float32(r.NormFloat64()); r.IntN(4) == 0 {
				v[k] = special[r.IntN(len(special))]
			}
		}
		return v
	}
	for path, o := range pathsUnderTest(t) {
		for n := 8; n <= 96; n += 8 {
			a, b := draw(n), draw(n)
			sum, want := make([]float32, n), make([]float32, n)
			o.Add(&AddArgs{&sum[0], &a[0], &b[0], n})
			portable{}.Add(&AddArgs{&want[0], &a[0], &b[0], n})
			if !slices.EqualFunc(sum, want, same) {
				t.Errorf("%s: %v + %v = %v", path, a, b, sum)
			}
			keep := make([]byte, n/8)
			for k := range keep {
				keep[k] = byte(r.Uint32())
			}
			wanted := slices.Clone(keep)
			o.Positive(&PositiveArgs{&keep[0], &a[0], n})
			portable{}.Positive(&PositiveArgs{&wanted[0], &a[0], n})
			if !slices.Equal(keep, wanted) {
				t.Errorf("%s: %v is positive at %08b, want %08b", path, a, keep, wanted)
			}
		}
	}
}

// Forward and Backward match the portable path when More adds further rows.
func TestForwardAndBackward_MatchPortablePathWithExtraRows(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 5))
	for path, o := range pathsUnderTest(t) {
		for n := range 12 {
			units, more := GroupUnits*(1+n%2), n/4
			gateRow, hRow := 4*units+8, units+16
			v := make([]float32, 10*(more+1)*gateRow)
			for k := range v {
				v[k] = float32(r.NormFloat64())
			}
			run := func(o Ops) []float32 {
				v, at := slices.Clone(v), 0
				next := func(width int) *float32 {
					at += (more + 1) * width
					return &v[at-(more+1)*width]
				}
				z, c, tc, h := next(gateRow), next(units), next(units), next(hRow)
				before, head, after, carry := next(units), next(units), next(units), next(units)
				if n%4 > 1 {
					before, after = nil, nil
				}
				o.Forward(&ForwardArgs{
					Z: z, Stride: 4 * units, N: units, Gates: z, Before: before, C: c, Tc: tc, H: h,
					More: more, GateRow: 4 * gateRow, StateRow: 4 * units, HRow: 4 * hRow,
				})
				o.Backward(&BackwardArgs{
					Gates: z, Stride: 4 * units, N: units, Before: before, Tc: tc, Head: head, After: after, Carry: carry,
					More: more, GateRow: 4 * gateRow, StateRow: 4 * units,
				})
				return v
			}
			if got, want := run(o), run(portable{}); !slices.Equal(got, want) {
				t.Errorf("%s: %d rows of %d units differ", path, more+1, units)
			}
		}
	}
}

func TestDropout_MatchesPortablePath(t *testing.T) {
	for path, o := range pathsUnderTest(t) {
		for least := uint32(1); least < 1<<31; least *= 3 {
			var got, want [5 * KeepUnits / 8]byte
			args := KeepArgs{N: 5, Key0: 5 * least, Key1: 6, C0: 7, C1: 8, C2: 9, Least: least}
			of := func(dst *byte) *KeepArgs {
				a := args
				a.Dst = dst
				return &a
			}
			o.Keep(of(&got[0]))
			if (portable{}).Keep(of(&want[0])); got != want {
				t.Fatalf("%s: from %d on, %x are kept, want %x", path, least, got, want)
			}
		}
	}
}

func TestKeepRows_MatchesPortablePath(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 6))
	for path, o := range pathsUnderTest(t) {
		for n, least := range []uint32{0, 1, 1 << 30, 1<<31 - 1, 1 << 31, 3 << 30, 1<<32 - 1, 429496729, 1288490188} {
			rows, stride := 1+6*n, 1+n%2
			room := (rows + KeepBlock - 1) / KeepBlock * KeepBlock
			sources, got, want := make([]uint64, room), make([]uint32, stride*room+1), make([]uint32, stride*room+1)
			for k := range sources {
				sources[k] = r.Uint64()
			}
			args := KeepRowsArgs{
				Rows: rows, Sources: &sources[0], Dst: &want[0], Stride: 4 * stride, Counters: 1 + (n+7)%GroupCounters,
				Key0: r.Uint32(), Key1: r.Uint32(), C0: r.Uint32(), First: r.Uint32(), Least: least,
			}
			portable{}.KeepRows(&args)
			args.Dst = &got[0]
			if o.KeepRows(&args); !slices.Equal(got[:stride*rows], want[:stride*rows]) || got[stride*room] != 0 {
				t.Errorf("%s, %d rows, threshold %d: got %x, want %x", path, rows, least, got, want)
			}
		}
	}
}

func TestDropout_KeepsWordEqualToThreshold(t *testing.T) {
	word := kernels.Philox([2]uint32{}, [4]uint32{})[0]
	for path, o := range pathsUnderTest(t) {
		for least, want := range map[uint32]uint32{word: 1, word + 1: 0} {
			var bits [KeepUnits / 8]byte
			var sources [KeepBlock]uint64
			var rows [KeepBlock]uint32
			o.Keep(&KeepArgs{Dst: &bits[0], N: 1, Least: least})
			o.KeepRows(&KeepRowsArgs{Rows: 1, Sources: &sources[0], Dst: &rows[0], Stride: 4, Counters: 1, Least: least})
			if uint32(bits[0]&1) != want || rows[0]&1 != want {
				t.Errorf("%s, word %d, threshold %d: got the bits %d and %d, want %d", path, word, least, bits[0]&1, rows[0]&1, want)
			}
		}
	}
}

// An activation returns a NaN unchanged, whatever its payload and sign.
func TestForward_PassesNaN(t *testing.T) {
	for path, o := range pathsUnderTest(t) {
		z, state := make([]float32, 4*GroupUnits), make([]float32, 3*GroupUnits)
		for k := range z {
			z[k] = math.Float32frombits(0x7fc00000 | uint32(k)<<31 | uint32(37*k))
		}
		want := slices.Clone(z)
		o.Forward(&ForwardArgs{
			Z: &z[0], Stride: 4 * GroupUnits, N: GroupUnits, Gates: &z[0], C: &state[0], Tc: &state[GroupUnits], H: &state[2*GroupUnits],
		})
		for k := range z {
			if got, want := math.Float32bits(z[k]), math.Float32bits(want[k]); !math.IsNaN(float64(z[k])) || got != want && slices.Contains(Paths(), path) {
				t.Fatalf("%s: gate %d is %x, want %x", path, k, got, want)
			}
		}
	}
}
