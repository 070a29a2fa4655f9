package placement

import (
	"cmp"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// brokenLinks lists, by node, the nodes with which that node cannot share a round.
type brokenLinks map[string][]string

func findBrokenLinks(nodes []*wire.Node) brokenLinks {
	broken := brokenLinks{}
	for _, link := range state.BrokenLinks(nodes) {
		broken[link.From] = append(broken[link.From], link.To)
		broken[link.To] = append(broken[link.To], link.From)
	}
	return broken
}

// cutFrom returns the nodes of a team with which a node cannot share a round.
func (b brokenLinks) cutFrom(node string, team places) (cut []string) {
	for _, peer := range b[node] {
		if _, isMember := team[peer]; isMember {
			cut = append(cut, peer)
		}
	}
	return cut
}

// linkedTo returns the nodes that can share a round with all nodes of a team.
func (b brokenLinks) linkedTo(team places, nodes []*wire.Node) []*wire.Node {
	if len(b) == 0 {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n *wire.Node) bool { return len(b.cutFrom(n.ID, team)) > 0 })
}

// recallUnreachable recalls the tasks of elastic stages that cannot share a round with the stage's other tasks.
func (p *planner) recallUnreachable(jobs []*wire.Job) {
	if len(p.broken) == 0 {
		return
	}
	for _, j := range jobs {
		for s := range p.v.Running(j.ID) {
			if s.Run == jobfile.Elastic {
				p.recallOutsiders(s)
			}
		}
	}
}

// recallOutsiders recalls the tasks outside the team that a stage keeps. It takes the stage below its minimum only by one task, and only
// if a worker that the team can reach has room for it.
func (p *planner) recallOutsiders(s *wire.Stage) {
	tasks := p.rankTasksToKeep(s)
	team := places{}
	var outsiders []*wire.Task
	for _, k := range tasks {
		if len(p.broken.cutFrom(k.Node, team)) > 0 {
			outsiders = append(outsiders, k)
		} else {
			team.add(k.Node, k.Granted)
		}
	}

	dispensable := len(tasks) - max(s.Min, 1)
	if dispensable == 0 && len(outsiders) > 0 && p.hasRoomInTeam(s, team) {
		dispensable = 1
	}
	slices.Reverse(outsiders)
	for _, k := range outsiders[:max(min(len(outsiders), dispensable), 0)] {
		peers := strings.Join(p.broken.cutFrom(k.Node, team), ", ")
		p.recallTasks([]*wire.Task{k}, "released, because worker "+k.Node+" has no connection with "+peers)
	}
}

// hasRoomInTeam reports whether a further task of a stage fits on a node that can share a round with the team.
func (p *planner) hasRoomInTeam(s *wire.Stage, team places) bool {
	p.beginTurn(s, true) // the replacement must respect the reservations of higher priorities
	nodes := p.broken.linkedTo(team, p.allowedNodes(s))
	_, ok := p.bestOfferAmong(nodes, withMemoryEstimate(p.v, s), nil, nil)
	return ok
}

// rankTasksToKeep returns the tasks of a stage that are not recalled, in the order in which the stage keeps them. A task that must not be
// recalled comes first. The members of the current round follow, because they have the stage's state. Further ties go to the worker with
// the fewest broken links, and then to the oldest task.
func (p *planner) rankTasksToKeep(s *wire.Stage) []*wire.Task {
	round, hasRound := p.v.Round(nil, s.Job, s.Name)
	class := func(k *wire.Task) int {
		switch {
		case !isRecallable(p.v, k):
			return 0
		case hasRound && isMemberOf(round, k):
			return 1
		}
		return 2
	}
	tasks := slices.Collect(p.v.RunningTasks(s.Job, s.Name))
	tasks = slices.DeleteFunc(tasks, func(k *wire.Task) bool { return p.leaving[k] })
	slices.SortFunc(tasks, func(a, b *wire.Task) int {
		return cmp.Or(cmp.Compare(class(a), class(b)), cmp.Compare(len(p.broken[a.Node]), len(p.broken[b.Node])), compareAge(a, b))
	})
	return tasks
}

// isMemberOf reports whether a task's current attempt is a member of a round.
func isMemberOf(r *wire.Round, k *wire.Task) bool {
	rank := r.Rank(k.ID)
	return rank >= 0 && r.Members[rank].Token == k.Token
}
