package chaos

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// classSize is how many students learn at the same time.
const classSize = 30

// pupil is a student whose tablet asks for questions and sends the answers, some of them late.
type pupil struct {
	name    string
	api     *client.Client
	draw    *rand.Rand
	items   []wire.Question
	offline []wire.Attempt // answers that are to be sent later
	last    string         // the most recently asked item
	sent    int
	faults  []error
}

// learn requests and answers questions until either context is done. Then it sends the queued answers.
func (p *pupil) learn(ctx, until context.Context) {
	for ctx.Err() == nil && until.Err() == nil {
		p.answerNext(ctx)
		sleep.For(until, time.Duration(20+p.draw.IntN(60))*time.Millisecond)
	}
	p.sync(ctx)
}

// answerNext answers the next question, and either sends the answer or queues it.
func (p *pupil) answerNext(ctx context.Context) {
	r, err := p.api.NextQuestion(ctx, served, p.name, wire.NextRequest{Items: p.items})
	switch {
	case err != nil:
		p.faults = append(p.faults, err)
		return
	case r.Next == nil || r.Next.Item == p.last && len(p.offline) == 0:
		p.faults = append(p.faults, fmt.Errorf("after %s comes %+v", p.last, r))
		return
	}
	p.last = r.Next.Item
	p.sent++
	a := wire.Attempt{
		ID: fmt.Sprint(p.name, " ", p.sent), Item: r.Next.Item, Skill: r.Next.Skill, Correct: p.draw.IntN(10) < 7, Time: time.Now().UnixMicro(),
	}
	if p.offline = append(p.offline, a); p.draw.IntN(4) > 0 {
		p.sync(ctx)
	}
}

// sync sends the queued answers, newest first.
func (p *pupil) sync(ctx context.Context) {
	for _, a := range slices.Backward(p.offline) {
		if _, err := p.api.SendAttempts(ctx, served, p.name, []wire.Attempt{a}); err != nil {
			p.faults = append(p.faults, err)
		}
	}
	p.offline = nil
}

// Students practise while a second model version is deployed and a coordinator restarts. Some answers arrive late. No
// request may fail, and no student may get the same question twice in a row. Each student's knowledge state must match
// the state that is recomputed locally from their answers in time order.
func TestPractice_KeepsKnowledgeStatesAcrossDeployAndRestart(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	s := newSiteOf(t, binary(t), Layout{Coordinators: 3, Workers: 2})
	s.awaitVoters()
	s.train(1, gatesOpen, "correct")
	s.do("deploy", "start", served+"@1", "-q", "--p99", "0s", "--calibration", "0")
	s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
	s.train(2, gatesOpen, "correct")

	api := client.New(s.Addrs, client.Options{Actor: "class", Patience: longestCall})
	t.Cleanup(api.Close)
	until, end := context.WithCancel(s.ctx)
	defer end()
	class := make([]*pupil, classSize)
	var learning sync.WaitGroup
	for k := range class {
		p := &pupil{name: fmt.Sprint("pupil ", k), api: api, draw: rand.New(rand.NewPCG(uint64(k), 5))}
		for item := range 2 * skills {
			p.items = append(p.items, wire.Question{Item: fmt.Sprint("q", item), Skill: fmt.Sprint(1 + item%skills)})
		}
		class[k] = p
		learning.Go(func() { p.learn(s.ctx, until) })
	}
	sleep.For(s.ctx, 2*time.Second)
	s.do("deploy", "start", served+"@2", "-q", "--p99", "0s", "--calibration", "0")
	s.await(live(2))
	if err := s.Terminate("c2"); err != nil {
		t.Fatal(err)
	}
	if err := s.Start("c2"); err != nil {
		t.Fatal(err)
	}
	s.awaitVoters()
	sleep.For(s.ctx, 2*time.Second)
	end()
	learning.Wait()
	s.matchesReplay(api, class)
}

// matchesReplay recomputes each student's knowledge state from the attempt log, and checks that the API returns the
// same state.
func (s *site) matchesReplay(api *client.Client, class []*pupil) {
	s.t.Helper()
	histories, late := map[string][]wire.Attempt{}, 0
	for _, a := range s.log(s.API) {
		before := histories[a.Student]
		if len(before) > 0 && before[len(before)-1].Time > a.Time {
			late++
		}
		histories[a.Student] = append(before, a)
	}
	model, answers := s.model(s.API, 2), 0
	for _, p := range class {
		for _, err := range p.faults {
			s.t.Errorf("%s: %v", p.name, err)
		}
		h := histories[p.name]
		slices.SortStableFunc(h, func(a, b wire.Attempt) int { return cmp.Compare(a.Time, b.Time) })
		view, err := api.Student(s.ctx, served, p.name)
		if err != nil || len(h) != p.sent || view.Answers != uint64(p.sent) || view.Model == nil || view.Model.Version != 2 {
			s.t.Errorf("%s has sent %d answers, the log has %d, and stands at %+v: %v", p.name, p.sent, len(h), view, err)
		} else if want := model.after(s.t, h); !same(want, view.P) {
			s.t.Errorf("%s stands at %v, replayed %v", p.name, view.P, want)
		}
		answers += len(h)
	}
	if s.t.Logf("%d answers, %d of them late", answers, late); late == 0 {
		s.t.Error("no answer came late")
	}
}
