package device

import (
	"slices"
	"testing"
	"testing/fstest"
)

func TestMemoryLimits_DoNotCountThePageCache(t *testing.T) {
	t.Parallel()
	for name, files := range map[string]map[string]string{
		"cgroup v1": {
			"proc/self/cgroup": "4:memory:/pod\n",
			"sys/fs/cgroup/memory/pod/memory.limit_in_bytes": "8192\n",
			"sys/fs/cgroup/memory/pod/memory.stat":           "rss 1\ntotal_cache 6000\ntotal_rss_huge 5\ntotal_rss 2000\ntotal_shmem 48\n",
		},
		"cgroup v2": {
			"proc/self/cgroup":              "0::/pod/worker\n",
			"sys/fs/cgroup/pod/memory.max":  "8192\n",
			"sys/fs/cgroup/pod/memory.stat": "anon_thp 5\nanon 2000\nfile 6000\nshmem 48\n",
		},
		"rlimit": {
			"proc/self/limits": "Max data size   8192   unlimited   bytes\n",
			"proc/self/status": "VmRSS:\t8 kB\nRssAnon:\t2 kB\nRssFile:\t6 kB\n",
		},
	} {
		root := fstest.MapFS{}
		for path, text := range files {
			root[path] = &fstest.MapFile{Data: []byte(text)}
		}
		want := []MemoryLimit{{Bytes: 8192, Used: 2048}}
		if got := memoryLimits(root, 0); !slices.Equal(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
