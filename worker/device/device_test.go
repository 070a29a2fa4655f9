package device

import (
	"runtime"
	"testing"
	"testing/fstest"
)

func TestMemoryBytes_ReturnsSmallestLimit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files   map[string]string
		machine int64
		want    int64
	}{
		"nothing":     {nil, 0, 0},
		"no_proc":     {nil, 2 << 20, 2 << 20},
		"garbled":     {map[string]string{"proc/self/cgroup": "nonsense\n"}, 0, 0},
		"data_limit":  {map[string]string{"proc/self/limits": "Max data size  55  unlimited  bytes\n"}, 2 << 20, 55},
		"group_only":  {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "77\n"}, 0, 77},
		"group_max":   {map[string]string{"proc/self/cgroup": "0::/a\n", "sys/fs/cgroup/a/memory.max": "max\n"}, 2 << 20, 2 << 20},
		"group_above": {map[string]string{"proc/self/cgroup": "0::/a/b\n", "sys/fs/cgroup/a/b/memory.max": "max\n", "sys/fs/cgroup/a/memory.max": "1048576\n"}, 2 << 20, 1 << 20},
		"group_v1":    {map[string]string{"proc/self/cgroup": "3:cpu:/x\n5:memory:/d\n", "sys/fs/cgroup/memory/d/memory.limit_in_bytes": "4096\n"}, 2 << 20, 4096},
		"group_huge":  {map[string]string{"proc/self/cgroup": "5:memory:/\n", "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n"}, 2 << 20, 2 << 20},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := fstest.MapFS{}
			for path, text := range c.files {
				root[path] = &fstest.MapFile{Data: []byte(text)}
			}
			if got := memoryBytes(root, c.machine); got != c.want {
				t.Errorf("memory = %d, want %d", got, c.want)
			}
		})
	}
}

func TestInventory_RespectsProcessLimits(t *testing.T) {
	old := runtime.GOMAXPROCS(1)
	defer runtime.GOMAXPROCS(old)
	if r := Inventory(); r.Cores != 1 || r.MemoryMB <= 0 {
		t.Errorf("Inventory() = %+v with GOMAXPROCS 1", r)
	}
}

func TestExplainUnusedDevice_ReportsOnlyAnUnusedDevice(t *testing.T) {
	t.Parallel()
	if err := explainUnusedDevice(fstest.MapFS{"dev/null": {}}); err != nil {
		t.Errorf("without a device: got %v, want nil", err)
	}
	if explainUnusedDevice(fstest.MapFS{"dev/nvidiactl": {}}) == nil {
		t.Error("with a device: got nil, want an error")
	}
}
