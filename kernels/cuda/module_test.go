package cuda

import (
	"bytes"
	"math"
	"os"
	"regexp"
	"slices"
	"testing"
	"testing/fstest"
)

func TestModules_NewestCompatibleModuleProvidesKernel(t *testing.T) {
	t.Parallel()
	ptx := func(version, target, kernel string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("//\n.version " + version + "\n.target sm_" + target + "\n.visible .entry " + kernel + "(\n")}
	}
	files := fstest.MapFS{
		"ptx/a.sm_70.ptx": ptx("7.8", "70", "add"), "ptx/a.sm_90.ptx": ptx("7.8", "90", "add"),
		"ptx/a.sm_90.x.ptx": ptx("8.1", "90", "add"),
		"ptx/b.sm_70.ptx":   ptx("7.8", "70", "add_up"), "ptx/c.sm_90.ptx": ptx("7.8", "90", "mma"),
	}
	for _, c := range []struct {
		capability, driver int
		kernel, want       string
	}{
		{86, 13000, "add", "ptx/a.sm_70.ptx"},
		{90, 12000, "add", "ptx/a.sm_90.ptx"},
		{90, 12010, "add", "ptx/a.sm_90.x.ptx"},
		{120, 12080, "add_up", "ptx/b.sm_70.ptx"},
		{86, 12010, "mma", ""},
		{90, 11070, "add", ""},
	} {
		modules, err := readModules(files, c.capability, newestISA(c.driver))
		if err != nil {
			t.Fatal(err)
		}
		if m, err := moduleOf(modules, c.kernel); m.file != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%+v: %q, %v", c, m.file, err)
		}
	}
}

// Every kernel is also available to a CUDA 11.8 driver.
func TestModules_ProvideEveryKernelForOldDrivers(t *testing.T) {
	t.Parallel()
	all, err := readModules(os.DirFS("."), 90, math.MaxInt)
	if err != nil {
		t.Fatal(err)
	}
	entries := regexp.MustCompile(`\.entry (\w+)\(`)
	old := slices.DeleteFunc(slices.Clone(all), func(m module) bool { return m.isa > oldestISA })
	if len(old) == len(all) {
		t.Error("no module is for new drivers")
	}
	for _, m := range all {
		if async := bytes.Contains(m.text, []byte("st.async")); m.isa != map[bool]int{false: oldestISA, true: asyncISA}[async] {
			t.Errorf("%s is of PTX %d; asynchronous stores: %v", m.file, m.isa, async)
		}
		if m.isa == oldestISA {
			continue
		}
		for _, entry := range entries.FindAllSubmatch(m.text, -1) {
			if _, err := moduleOf(old, string(entry[1])); err != nil {
				t.Error(err)
			}
		}
	}
}
