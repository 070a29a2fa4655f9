package mlflow_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func logPoints(c *cluster, run string, points []string) {
	c.t.Helper()
	for batch := range slices.Chunk(points, 1000) {
		c.expect("POST runs/log-batch", fmt.Sprintf(`{"run_id": %q, "metrics": [%s]}`, run, strings.Join(batch, ",")), "200")
	}
}

func formatPoint(key, value string, step, time int) string {
	return fmt.Sprintf(`{"key": %q, "value": %q, "step": %d, "timestamp": %d}`, key, value, step, time)
}

func TestGetCurves_ReturnsAllMetrics(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	run := c.create("runs/create", "{}")
	c.expect("GET metrics/get-curves?run_id="+run, "", `200 {"curves":[]}`)
	logPoints(c, run, []string{
		formatPoint("loss", "NaN", 7, 1), formatPoint("loss", "2", 3, 2), formatPoint("loss", "NaN", 9, 3),
		formatPoint("auc", "0.5", 0, 1), formatPoint("auc", "-Infinity", 0, 2),
	})
	c.expectAll([][3]string{
		{"GET metrics/get-curves?run_id=" + run, "", `200 {"curves":[` +
			`{"key":"auc","count":2,"stepless":true,"x":[1,2],"values":[0.5,"-Infinity"],"non_finite":[{"value":"-Infinity","count":1,"first":2}]},` +
			`{"key":"loss","count":3,"x":[3,7,9],"values":[2,"NaN","NaN"],"non_finite":[{"value":"NaN","count":2,"first":7}]}]}`},
		{"GET metrics/get-curves", "", "400 'run_id'"},
		{"GET metrics/get-curves?run_id=none", "", "404"},
	})
}

func TestGetCurves_KeepsSpikesAndNaNOfLongHistory(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	run := c.create("runs/create", "{}")
	special := map[int]string{1231: "99", 1232: "NaN", 1233: "-99", 4001: "Infinity"}
	var points []string
	for step := range 5000 {
		points = append(points, formatPoint("loss", cmp.Or(special[step], fmt.Sprint(step%7)), step, 1))
	}
	logPoints(c, run, points)
	var got struct{ Curves []struct{ X []int } }
	if err := json.Unmarshal([]byte(c.expect("GET metrics/get-curves?run_id="+run, "", `200 "count":5000`)), &got); err != nil {
		t.Fatal(err)
	}
	steps := got.Curves[0].X
	if len(steps) > 600 || !slices.IsSorted(steps) {
		t.Errorf("got %d steps, want at most 600 in order: %v", len(steps), steps)
	}
	for _, want := range []int{0, 1231, 1232, 1233, 4001, 4999} {
		if !slices.Contains(steps, want) {
			t.Errorf("step %d is missing from %v", want, steps)
		}
	}
}

func TestSampleHistories_KeepsSpikesAndTheirPositions(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	run := c.create("runs/create", "{}")
	special := map[int]string{1231: "99", 1232: "Infinity", 1233: "-99"}
	var points []string
	for k := range 5000 {
		value := cmp.Or(special[k], fmt.Sprint(k%7))
		points = append(points, formatPoint("stepped", value, k, 1), formatPoint("stepless", value, 0, k+1))
	}
	logPoints(c, run, points)
	call := "GET metrics/get-history-bulk-interval?run_ids=" + run + "&metric_key="
	c.expectAll([][3]string{
		{call + "stepped&max_results=500", "", `200 "value":99,"timestamp":1,"step":1231,"run_id":"` + run + `"}`},
		{call + "stepped&max_results=500", "", `200 "value":-99,"timestamp":1,"step":1233,`},
		{call + "stepped&max_results=500", "", `200 "value":1.7976931348623157e+308,"timestamp":1,"step":1232,`},
		{call + "stepless&max_results=500", "", `200 "value":99,"timestamp":1232,"step":0,"run_id":"` + run + `","position":1232}`},
	})
	for _, limit := range []int{1, 2, 4, 5, 500} {
		var got struct{ Metrics []struct{ Step int } }
		if err := json.Unmarshal([]byte(c.expect(fmt.Sprint(call, "stepped&max_results=", limit), "", "200")), &got); err != nil {
			t.Fatal(err)
		}
		if n := len(got.Metrics); n == 0 || n > limit || got.Metrics[n-1].Step != 4999 {
			t.Errorf("got %v, want at most %d points that end with step 4999", got.Metrics, limit)
		}
	}
}
