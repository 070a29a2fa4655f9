package cuda

import (
	"testing"
	"testing/fstest"
)

func TestAKernelComesFromTheNewestModuleThatTheGPURuns(t *testing.T) {
	t.Parallel()
	ptx := func(version, target, kernel string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("//\n.version " + version + "\n.target sm_" + target + "\n.visible .entry " + kernel + "(\n")}
	}
	files := fstest.MapFS{
		"ptx/a.sm_70.ptx": ptx("7.8", "70", "add"), "ptx/a.sm_90.ptx": ptx("7.8", "90", "add"),
		"ptx/b.sm_70.ptx": ptx("7.8", "70", "add_up"), "ptx/c.sm_90.ptx": ptx("7.8", "90", "mma"),
	}
	for _, c := range []struct {
		capability   int
		kernel, want string
	}{
		{86, "add", "ptx/a.sm_70.ptx"},
		{90, "add", "ptx/a.sm_90.ptx"},
		{120, "add_up", "ptx/b.sm_70.ptx"},
		{86, "mma", ""},
	} {
		modules, err := readModules(files, c.capability)
		if err != nil {
			t.Fatal(err)
		}
		if m, err := moduleOf(modules, c.kernel); m.file != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%+v: %q, %v", c, m.file, err)
		}
	}
}
