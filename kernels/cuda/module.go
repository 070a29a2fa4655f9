package cuda

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
)

// module is a PTX file: the kernels of one source, compiled for GPUs from some generation on.
type module struct {
	file   string
	text   []byte
	target int // the oldest compute capability that runs it: 90 is 9.0
	isa    int // its version of PTX: 78 is 7.8
}

// The versions of PTX that modules have: ptx.sh sets them.
const (
	oldestISA = 78 // CUDA 11.8, which brought clusters
	asyncISA  = 81 // CUDA 12.1, which brought st.async
)

// newestISA returns the newest of these that a driver knows, or 0. Its version is as CUDA counts: 12010 is 12.1.
func newestISA(driver int) int {
	switch {
	case driver >= 12010:
		return asyncISA
	case driver >= 11080:
		return oldestISA
	}
	return 0
}

// neededDriver says which driver knows a version of PTX.
func neededDriver(isa int) string {
	if isa > oldestISA {
		return "NVIDIA's driver 530 (CUDA 12.1) or later is needed"
	}
	return "NVIDIA's driver 520 (CUDA 11.8) or later is needed"
}

var ptxHeader = regexp.MustCompile(`\n\.version (\d)\.(\d)\n\.target sm_(\d+)\n`)

// readModules returns the modules in the folder ptx that a GPU of some compute capability runs with a driver that knows
// PTX up to isa, those for the newest GPUs and drivers first.
func readModules(files fs.FS, capability, isa int) ([]module, error) {
	names, err := fs.Glob(files, "ptx/*.ptx")
	if err != nil {
		return nil, err
	}
	var all []module
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, err
		}
		header := ptxHeader.FindSubmatch(text)
		if header == nil {
			return nil, fmt.Errorf("%s does not declare a PTX version and target", name)
		}
		m := module{file: name, text: text}
		m.isa, _ = strconv.Atoi(string(header[1]) + string(header[2]))
		m.target, _ = strconv.Atoi(string(header[3]))
		if m.target <= capability && m.isa <= isa {
			all = append(all, m)
		}
	}
	slices.SortStableFunc(all, func(a, b module) int { return cmp.Or(b.target-a.target, b.isa-a.isa) })
	return all, nil
}

// moduleOf returns the first of the modules that has a kernel.
func moduleOf(modules []module, kernel string) (module, error) {
	entry := []byte(".entry " + kernel + "(")
	for _, m := range modules {
		if bytes.Contains(m.text, entry) {
			return m, nil
		}
	}
	return module{}, fmt.Errorf("there is no kernel %s for this GPU", kernel)
}
