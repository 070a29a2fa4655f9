package mlflow_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"cohort/coordinator/ops/retention"
	"cohort/dataplane/lake"
)

// keeps reports whether text appears in any blob that garbage collection would keep. All journal entries must already
// be written to segments.
func (c *cluster) keeps(text string) bool {
	c.t.Helper()
	needed, err := retention.Needed(c.t.Context(), c.core.State.Read(), c.core.Blobs, func(string) bool { return true })
	if err != nil {
		c.t.Fatal(err)
	}
	decoder, _ := zstd.NewReader(nil)
	defer decoder.Close()
	for hash := range needed {
		blob, _ := lake.Read(c.t.Context(), c.core.Blobs, hash)
		if plain, _ := decoder.DecodeAll(blob, blob); bytes.Contains(plain, []byte(text)) {
			return true
		}
	}
	return false
}

func (c *cluster) purgeAfter(d time.Duration) {
	c.t.Helper()
	c.clock.Add(d.Milliseconds())
	if err := c.service.PurgeDeleted(c.t.Context()); err != nil {
		c.t.Fatal(err)
	}
}

// work logs a run with a dataset and a logged model, and returns the substitutions for expectAll. The string mark is
// embedded in the run's parameter, metric and files, so that tests can search for it. It must not occur by accident in
// a generated name such as bold-whale.
func (c *cluster) work(experiment, mark, dataset string) []string {
	c.t.Helper()
	run := c.create("runs/create", `{"experiment_id": "`+experiment+`"}`)
	names := []string{"RUN", run, "MODEL", c.create("logged-models", `{"experiment_id": "`+experiment+`", "source_run_id": "`+run+`"}`), "EXP", experiment, "MARK", mark}
	c.expectAll([][3]string{
		{"POST runs/log-batch", `{"run_id": "RUN", "params": [{"key": "p", "value": "MARK-param"}], "metrics": [{"key": "MARK-point", "value": 1, "timestamp": 1, "model_id": "MODEL"}]}`, "200"},
		{"POST runs/log-inputs", `{"run_id": "RUN", "datasets": [{"dataset": ` + dataset + `}]}`, "200"},
		{"PUT" + files + "/EXP/RUN/artifacts/MARK-name", "MARK-file", "200"},
		{"PUT" + files + "/EXP/models/MODEL/artifacts/model.pkl", "MARK-weights", "200"},
	}, names...)
	c.purgeAfter(0)
	return names
}

const anyData = `{"name": "n", "digest": "d"}`

func TestPurge_RemovesDeletedItemsAfterThirtyDays(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.expect("POST experiments/create", `{"name": "expired-name"}`, "200")
	c.work("1", "expired", anyData)
	kept, registered := c.work("0", "kept", anyData), c.work("0", "registered", anyData)
	c.expectAll([][3]string{
		{"POST experiments/delete", `{"experiment_id": "1"}`, "200"},
		{"POST registered-models/create", `{"name": "m"}`, "200"},
		{"POST model-versions/create", `{"name": "m", "source": "models:/MODEL"}`, "200"},
		{"DELETE logged-models/MODEL", "", "200"},
		{"POST runs/delete", `{"run_id": "RUN"}`, "200"},
	}, registered...)
	c.expectAll([][3]string{{"PUT" + files + "/0/RUN/artifacts/kept-name", "kept-again", "200"}}, kept...)
	check := func(when string, want map[string]bool) {
		t.Helper()
		for text, stays := range want {
			if c.keeps(text) != stays {
				t.Errorf("%s: %s is kept: %t", when, text, !stays)
			}
		}
	}
	c.purgeAfter(29 * 24 * time.Hour)
	check("after 29 days", map[string]bool{"expired-param": true, "expired-point": true, "expired-file": true, "kept-file": false, "kept-again": true})
	c.purgeAfter(2 * 24 * time.Hour)
	check("after 31 days", map[string]bool{"expired-": false, "registered-file": false, "registered-param": false, "registered-weights": true, "kept-point": true})
	c.expectForEver([][3]string{
		{"GET runs/get?run_id=RUN", "", "404"},
		{"GET" + files + "/0/models/MODEL/artifacts/model.pkl", "", "200 registered-weights"},
		{"GET experiments/get?experiment_id=1", "", "404"},
	}, registered...)
	c.expect("POST experiments/create", `{"name": "expired-name"}`, `200 "2"`)
	c.expect("DELETE model-versions/delete", `{"name": "m", "version": "1"}`, "200")
	c.purgeAfter(0)
	check("without the version", map[string]bool{"registered-": false, "kept-weights": true})
}

func TestEraseRuns_RemovesRunsThatLoggedErasedDataset(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	id := lake.Hash([]byte("hers"))
	digest := fmt.Sprintf(`{"name": "n", "digest": %q}`, id[:12])
	c.work("0", "digest", digest)
	registered := c.work("0", "source", fmt.Sprintf(`{"name": "n", "digest": "1a2b3c4d", "source": "{\"uri\": \"/data/%s.parquet\"}"}`, id))
	orphan := c.work("0", "orphan", digest)
	c.expectAll([][3]string{{"POST runs/delete", `{"run_id": "RUN"}`, "200"}}, orphan...)
	c.purgeAfter(31 * 24 * time.Hour)
	other := c.work("0", "other", fmt.Sprintf(`{"name": "n", "digest": %q}`, id[:12]+"0000"))
	c.expectAll([][3]string{{"POST registered-models/create", `{"name": "m"}`, "200"}, {"POST model-versions/create", `{"name": "m", "source": "models:/MODEL"}`, "200"}}, registered...)
	if err := c.service.EraseRuns(t.Context(), []string{id}); err != nil {
		t.Fatal(err)
	}
	for text, stays := range map[string]bool{"digest-": false, "orphan-": false, "source-p": false, "source-name": false, "source-file": false, "source-weights": true, "other-file": true} {
		if c.keeps(text) != stays {
			t.Errorf("%s is kept: %t", text, !stays)
		}
	}
	c.expectForEver([][3]string{{"POST runs/log-inputs", `{"run_id": "RUN", "datasets": [{"dataset": ` + digest + `}]}`, "400 has since been erased"}}, other...)

	c.expectForEver([][3]string{
		{"PUT" + files + "/0/RUN/artifacts/late", "x", "404 an erased student"},
		{"POST logged-models", `{"experiment_id": "0", "source_run_id": "RUN"}`, "404 an erased student"},
	}, registered...)

	learned := "{mlflow-artifacts:/0/models/" + registered[3] + "/artifacts 1 14 true}"
	list, err := c.service.ListUnsearched(t.Context())
	if got := fmt.Sprint(list); err != nil || len(list) != 3 || !strings.Contains(got, learned) || !strings.Contains(got, other[1]+"/artifacts 1 10 false") {
		t.Errorf("%s, %v", got, err)
	}
	for k := range 200 {
		c.expect(fmt.Sprintf("PUT%s/0/%d/artifacts/a", files, k), "x", "200")
	}
	if list, err = c.service.ListUnsearched(t.Context()); err != nil || fmt.Sprint(list) != "[{mlflow-artifacts:/0 202 223 false} "+learned+"]" {
		t.Errorf("%v, %v", list, err)
	}
}

func TestEraseRuns_PurgesDeletedArtifacts(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.expectAll([][3]string{{"DELETE" + files + "/0/RUN", "", "200"}}, c.work("0", "hers", anyData)...)
	if err := c.service.EraseRuns(t.Context(), nil); err != nil || c.keeps("hers-file") {
		t.Errorf("a file that no certificate lists is kept: %v", err)
	}
}

func TestPurge_KeepsModelVersionFilesForAnySourceURI(t *testing.T) {
	t.Parallel()
	for source, kept := range map[string]string{
		"runs:/RUN/x-name": "x-file", "mlflow-artifacts:/0/RUN": "x-file", "runs:/RUN/tree": "x-tree",
		"http://host/api/2.0/mlflow-artifacts/artifacts/0/models/MODEL": "x-weights",
	} {
		c := newCluster(t)
		names := c.work("0", "x", anyData)
		names = append(names, "TREE", c.create("logged-models", `{"experiment_id": "0", "name": "tree"}`))
		c.expectAll([][3]string{
			{"POST runs/outputs", `{"run_id": "RUN", "models": [{"model_id": "TREE"}]}`, "200"},
			{"PUT" + files + "/0/models/TREE/artifacts/w", "x-tree", "200"},
			{"POST registered-models/create", `{"name": "m"}`, "200"},
			{"POST model-versions/create", `{"name": "m", "source": "` + source + `"}`, "200"},
			{"POST runs/delete", `{"run_id": "RUN"}`, "200"},
			{"DELETE logged-models/MODEL", "", "200"},
			{"DELETE logged-models/TREE", "", "200"},
		}, names...)
		c.purgeAfter(31 * 24 * time.Hour)
		c.purgeAfter(time.Hour)
		for _, text := range []string{"x-file", "x-tree", "x-weights"} {
			if c.keeps(text) != (text == kept) {
				t.Errorf("with the source %s, %s is kept: %t", source, text, text != kept)
			}
		}
		c.expect("GET model-versions/get-download-uri?name=m&version=1", "", "200 mlflow-artifacts")
	}
}

type unreadable struct{ lake.Blobs }

func (unreadable) Get(context.Context, string) (io.ReadCloser, error) { return nil, syscall.EMFILE }

func TestRetention_KeepsArtifactsOfNewOrUnreadableSegments(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.work("0", "x", anyData)
	part := lake.Hash([]byte("cohort part 1\nx-file"))
	isListed := func(hash string) bool { return hash == part }
	if needed, err := retention.Needed(t.Context(), c.core.State.Read(), c.core.Blobs, isListed); err != nil || !needed[part] {
		t.Errorf("%v are needed, %v", needed, err)
	}
	if needed, err := retention.Needed(t.Context(), c.core.State.Read(), unreadable{}, isListed); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("without reading a manifest, %v are needed, %v", needed, err)
	}
}
