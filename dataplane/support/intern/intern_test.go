package intern_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cohort/dataplane/support/intern"
)

func TestTexts_AreNumberedByFirstOccurrence(t *testing.T) {
	var table intern.Texts // reused after Reset
	rapid.Check(t, func(t *rapid.T) {
		table.Reset()
		var want []string
		var plain []byte
		for _, text := range rapid.SliceOfN(rapid.StringOfN(rapid.RuneFrom([]rune{0, 1, 'a'}), 0, 10, -1), 0, 300).Draw(t, "texts") {
			known := slices.Contains(want, text)
			if got := table.Has(text); got != known {
				t.Fatalf("Has(%q) among %q = %v, want %v", text, want, got, known)
			}
			if !known {
				want, plain = append(want, text), append(binary.LittleEndian.AppendUint32(plain, uint32(len(text))), text...)
			}
			if number, isNew := table.Add(text); int(number) != slices.Index(want, text) || isNew == known {
				t.Fatalf("%q among %q: number %d, new: %v", text, want, number, isNew)
			}
		}
		if !slices.Equal(table.All(), want) || !slices.Equal(table.Bytes(), plain) {
			t.Fatalf("%q in %q, want %q", table.All(), table.Bytes(), want)
		}
	})
}

func TestTables_KeepNumbersWhenGrowing(t *testing.T) {
	const n = 200_000
	var texts intern.Texts
	var ints intern.Ints
	for range 2 {
		for k := range uint32(n) {
			text, v := fmt.Sprint(strings.Repeat("x", int(k%9)), k), (int64(k)-n/2)*1_000_000
			if number, _ := texts.Add(text); number != k || texts.Text(k) != text {
				t.Fatalf("%s has the number %d", text, number)
			}
			if number := ints.Add(v); number != k || ints.Int(k) != v {
				t.Fatalf("%d has the number %d, want %d", v, number, k)
			}
		}
	}
	if ints.Reset(); ints.Add(0) != 0 || ints.Len() != 1 {
		t.Errorf("%d integers after Reset and one more", ints.Len())
	}
}

func TestInts_AddAllEqualsAdd(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var one, all intern.Ints
		var want, got []uint32
		for _, values := range rapid.SliceOf(rapid.SliceOf(rapid.Int64Range(-50, 50))).Draw(t, "batches") {
			for _, v := range values {
				want = append(want, one.Add(v))
			}
			got = all.AddAll(got, values)
		}
		if !slices.Equal(got, want) || !slices.Equal(all.Bytes(), one.Bytes()) {
			t.Fatalf("numbers %v, want %v", got, want)
		}
	})
}

func TestTexts_AddAllEqualsAdd(t *testing.T) {
	var one, all intern.Texts
	var want, got []uint32
	for _, n := range []int{0, 1, 700, 3} {
		var texts []string
		for k := range n {
			texts = append(texts, fmt.Sprint(strings.Repeat("x", k%9), k*k%101))
			number, _ := one.Add(texts[k])
			want = append(want, number)
		}
		got = all.AddAll(got, texts)
	}
	if !slices.Equal(got, want) || !slices.Equal(all.Bytes(), one.Bytes()) {
		t.Errorf("got numbers %v, want %v", got, want)
	}
}
