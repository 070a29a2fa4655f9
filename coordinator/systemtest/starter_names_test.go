package systemtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// storeNames stores the course's job file with a lookup file.
func (c *newCourse) storeNames(csv string) {
	c.t.Helper()
	hash, err := lake.Write(c.t.Context(), c.api.Blobs(), []byte(csv))
	if err != nil {
		c.t.Fatal(err)
	}
	const data = `data: {lookup: {file: "sha256:%s", file_name: topics.csv, on: id, take: [title]}, columns: {skill_name: title}}`
	c.store(fmt.Sprintf(physicsJob, fmt.Sprintf(data, hash)))
}

func (c *newCourse) wantNames(want map[string]string) {
	c.t.Helper()
	browser := http.Client{Transport: &http.Transport{DialContext: c.net.Host("laptop").Dial, DisableKeepAlives: true}}
	r, err := browser.Get("http://" + c.addrs[0] + "/v1/skills?model=physics")
	if err != nil {
		c.t.Fatal(err)
	}
	defer r.Body.Close() //nolint:errcheck // read only
	var reply wire.SkillsReply
	if err := json.NewDecoder(r.Body).Decode(&reply); err != nil {
		c.t.Fatal(err)
	}
	if d := cmp.Diff(want, reply.Names); d != "" {
		c.t.Fatalf("status %d (-want +got):\n%s", r.StatusCode, d)
	}
}

func (c *newCourse) wantVersions(want int) {
	c.t.Helper()
	if got := len(c.coordinators[c.leader()].State().Read().Versions(nil, "physics")); got != want {
		c.t.Fatalf("got %d versions, want %d", got, want)
	}
}

func TestSkillNames_ChangeWithoutAffectingTheStarter(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.storeNames("id,title\nforce,Forse\n7.0,Optics\nheat,\n")
		c.run()
		c.wantNames(map[string]string{"force": "Forse", "7": "Optics"})

		c.failItem("ada", "hard")
		learned := c.newcomerChance("hard")
		c.storeNames("id,title\nforce,Force\n")
		c.run()
		c.wantNames(map[string]string{"force": "Force"})

		c.storeNames("id,caption\nforce,Power\n")
		c.awaitRun(c.trigger(), wire.Failed)
		c.wantNames(map[string]string{"force": "Force"})

		c.store(fmt.Sprintf(physicsJob, ""))
		c.run()
		c.wantNames(map[string]string{})
		c.wantVersions(1)
		if got := c.newcomerChance("hard"); got != learned {
			t.Errorf("got P(correct) %v, want %v, as before the edits", got, learned)
		}
	})
}

func TestSkillNames_OutlastPromotionErasureAndRollback(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.storeNames("id,title\nforce,Forse\n")
		c.run()
		c.enrol(60)
		job := c.trigger()
		c.awaitRun(job, wire.Done)
		c.wantServing(2)
		c.wantNames(map[string]string{"force": "Forse"})
		if report, err := c.api.JobReport(t.Context(), job); err != nil || report.SkillNames["force"] != "Forse" {
			t.Errorf("got the report's names %v, %v; want the name of force", report.SkillNames, err)
		}

		c.storeNames("id,title\nforce,Force\nheat,Heat\n")
		c.run()
		want := map[string]string{"force": "Force", "heat": "Heat"}
		c.wantNames(want)
		c.wantVersions(2)
		reproduction, err := c.api.Reproduce(t.Context(), "physics", 2)
		if err != nil {
			t.Fatal(err)
		}
		c.awaitRun(reproduction.ID, wire.Done)

		c.erase(physicsStudent(3))
		c.wantServing(3)
		c.wantNames(want)
		if _, err := c.api.RollBackDeployment(t.Context(), "physics", wire.TrafficRequest{}); err != nil {
			t.Fatal(err)
		}
		c.wantServing(1)
		c.wantNames(want)
		if view, err := c.api.Student(t.Context(), "physics", physicsStudent(0)); err != nil || view.Answers != answersPerStudent {
			t.Errorf("got %d answers, %v; want %d", view.Answers, err, answersPerStudent)
		}
	})
}
