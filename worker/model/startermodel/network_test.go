package startermodel_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/student/rating"
	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
	"cohort/worker/model"
	"cohort/worker/model/startermodel"
)

func open(t *testing.T) model.Network {
	t.Helper()
	return openVersion(t, true)
}

func openVersion(t *testing.T, confirmsProgress bool) model.Network {
	t.Helper()
	file, err := startermodel.Weights()
	if err != nil {
		t.Fatal(err)
	}
	p, info, err := checkpoint.ReadWeights(file)
	if err != nil {
		t.Fatal(err)
	}
	n, err := startermodel.Kind{}.OpenNetwork(model.Stored{Params: p, Info: info, ConfirmsProgress: confirmsProgress})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func answerOn(skill, item string, correct bool) model.Answer {
	return model.Answer{Skill: model.UnknownNumber(skill), Name: skill, Item: item, Right: correct}
}

func step(t *testing.T, n model.Network, had model.State, from int, answers []model.Answer, q model.Questions) model.Outcome {
	t.Helper()
	o, err := n.Step(t.Context(), had, uint64(from), answers, q)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func TestStep_DoesNotDependOnTheCachedState(t *testing.T) {
	t.Parallel()
	n := open(t)
	random := rand.New(rand.NewPCG(1, 2))
	var answers []model.Answer
	var state model.State
	for len(answers) < 250 {
		had := len(answers)
		for range 1 + random.IntN(4) {
			a := answerOn(fmt.Sprint("s", random.IntN(5)), fmt.Sprint("q", random.IntN(9)), random.IntN(3) > 0)
			a.Simultaneous = random.IntN(3) == 0
			answers = append(answers, a)
		}
		from := had - random.IntN(min(had, 3)+1)
		q := model.Questions{All: answers[:1], AllSkills: true, Corrections: statisticsOf(n, "s1", 30*random.IntN(4))}
		want := step(t, n, nil, 0, answers, q)
		q.Recall = uint64(min(from, 50))
		got := step(t, n, state, from, answers[from:], q)
		first := from - int(q.Recall)
		diff := cmp.Diff([]any{want.Before[first:], want.After[first:], want.More, want.Asked, want.Judged, levelsOf(want)}, []any{got.Before, got.After, got.More, got.Asked, got.Judged, levelsOf(got)})
		if diff != "" || (had > 0 && got.From != "state") {
			t.Fatalf("after %d answers, from %q (-want +got):\n%s", len(answers), got.From, diff)
		}
		state = got.State
	}
	if o := step(t, n, state, 10, answers[10:], model.Questions{}); o.From != "need" || o.Need != 0 {
		t.Errorf("beyond the remembered answers: got %q from %d, want a request for all answers", o.From, o.Need)
	}
}

func TestStep_ReportsMastery(t *testing.T) {
	t.Parallel()
	var answers []model.Answer
	for range 4 {
		answers = append(answers, answerOn("known", "", true))
	}
	answers = append(answers, answerOn("failed", "", false))
	o := step(t, open(t), nil, 0, answers, model.Questions{})
	if len(o.Judged) != 2 || o.Judged[0].Status != wire.StatusLearned || o.Judged[1].Status != wire.StatusLearning || o.Mastery[1].Name != "failed" {
		t.Errorf("got %+v, want a learned skill and a skill that is being learned", o.Judged)
	}
}

func TestStep_UsesTheLiveDifficultyOfSkillsAndItems(t *testing.T) {
	t.Parallel()
	n := open(t)
	skill := checkpoint.LearnedQuestion{Question: checkpoint.Question{Item: rating.SkillKey("hard")}}
	item := checkpoint.LearnedQuestion{Question: checkpoint.Question{Item: "harder"}}
	for k := range 100 {
		skill.AddProbability(0.6, k%3 == 0)
		item.AddProbability(0.6, k%10 == 0)
	}
	corrector, _ := n.(model.Corrector)
	q := model.Questions{
		All:         []model.Answer{answerOn("new", "", false), answerOn("hard", "unseen", false), answerOn("hard", "harder", false)},
		Corrections: corrector.CorrectionsWith(nil, "hash", []checkpoint.LearnedQuestion{skill, item}),
	}
	if p := step(t, n, nil, 0, nil, q).Asked; p[0] < 0.6 || p[1] > 0.45 || p[2] > 0.25 {
		t.Errorf("got %v for a new skill, a hard skill and its harder item", p)
	}
}

// statisticsOf returns the statistics of 100 live answers on a skill.
func statisticsOf(n model.Network, skill string, correct int) model.Corrections {
	sums := checkpoint.LearnedQuestion{Question: checkpoint.Question{Item: rating.SkillKey(skill)}}
	for k := range 100 {
		sums.AddProbability(0.6, k < correct)
	}
	return n.(model.Corrector).CorrectionsWith(nil, fmt.Sprint(skill, correct), []checkpoint.LearnedQuestion{sums})
}

func levelsOf(o model.Outcome) (texts []string) {
	for _, m := range o.Mastery {
		texts = append(texts, m.Text)
	}
	return texts
}

// The reference applies package mastery directly to the predictions. For a stored version, they lack the easiness.
func TestStep_MasteryFollowsThePrediction(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(3, 4))
	rule := mastery.NewRule(nil, nil)
	for student := range 200 {
		isNew := student%4 > 0
		n := openVersion(t, isNew)
		q := model.Questions{Corrections: statisticsOf(n, "s", random.IntN(100))}
		reference := model.Questions{All: []model.Answer{answerOn("s", "", false)}}
		if isNew {
			reference.Corrections = q.Corrections
		}
		o := step(t, n, nil, 0, nil, reference)
		want := []*mastery.Skill{{P: o.Asked[0]}}
		for at := range 40 {
			a := answerOn("s", "", random.IntN(6) > 0)
			a.Retry = isNew && random.IntN(5) == 0
			o = step(t, n, o.State, at, []model.Answer{a}, q)
			p := step(t, n, o.State, at+1, nil, reference).Asked[0]
			if !a.Retry {
				want[0].Add(uint64(at), a.Right, p)
				want[0].Verdict.Add(rule, mastery.Clock{}, mastery.Answer{Skill: a.Skill, Correct: a.Right}, func(int64) float32 { return p })
			}
			mastery.Encode(want)
			judged := want[0].Verdict.At(rule, mastery.Clock{}, 0)
			if o.Judged[0] != judged || o.Mastery[0].Text != want[0].Text || o.After[0] != want[0].P {
				t.Fatalf("student %d, answer %d: got %+v and %s, want %+v and %s", student, at, o.Judged[0], o.Mastery[0].Text, judged, want[0].Text)
			}
		}
	}
}
