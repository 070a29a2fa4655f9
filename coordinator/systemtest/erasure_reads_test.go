package systemtest

import (
	"testing"
	"testing/synctest"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/format/predictions"
)

// countPredictions downloads a job's predictions, and counts them by masked student ID.
func countPredictions(t *testing.T, api *client.Client, job string) map[string]int {
	t.Helper()
	file, err := api.Predictions(t.Context(), job)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close() //nolint:errcheck // read only
	counts := map[string]int{}
	err = predictions.Read(file, func(answers []predictions.Answer) error {
		for _, a := range answers {
			counts[a.Student]++
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return counts
}

func TestErasure_HidesPredictionsAndFeaturesBeforeTheFilesAreDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newStoringCluster(t)
		defer w.close()
		api := w.client("laptop")
		w.serveReKT(api)
		v := w.coordinators[w.leader()].State().Read()
		version, _ := v.Version(nil, "tutor", 1)
		want := countPredictions(t, api, version.Job)
		masked := ""
		for student := range want {
			masked = max(masked, student)
		}
		delete(want, masked)
		if _, err := api.FeaturesOf(t.Context(), client.FeatureQuery{Set: "weekly", Student: masked}); err != nil {
			t.Fatal(err)
		}

		student := wire.StudentToForget{Student: "ada", Masked: map[string]string{v.Datasets(nil)[0].Mask: masked}}
		if _, err := api.ForgetStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{student}}); err != nil {
			t.Fatal(err)
		}
		if d := gocmp.Diff(want, countPredictions(t, api, version.Job)); d != "" {
			t.Errorf("predictions by student (-want +got):\n%s", d)
		}
		if got, err := api.FeaturesOf(t.Context(), client.FeatureQuery{Set: "weekly", Student: masked}); err == nil {
			t.Errorf("got the features %+v, want an error", got)
		}
	})
}
