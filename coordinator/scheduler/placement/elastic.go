package placement

import (
	"maps"

	"cohort/coordinator/wire"
)

// growingStage is an elastic stage that has the tasks that it needs and may get more.
type growingStage struct {
	s       *wire.Stage
	pending []*wire.Task
	first   int // index in planner.batch of its first placement
	placed  int // number of its placements there
}

// placeElastic assigns as many tasks as an elastic stage needs to go on, or none. Each gets a
// node of its own unless there are too few nodes.
func (p *planner) placeElastic(s *wire.Stage, pending []*wire.Task) {
	occupied := map[string]bool{}
	held := 0
	for k := range p.v.Held(s.Job, s.Name) {
		occupied[k.Node] = true
		held++
	}
	p.occupied[s.Job+"/"+s.Name] = occupied
	g := growingStage{s: s, first: len(p.batch)}
	free, working := maps.Clone(p.free), maps.Clone(occupied)
	for _, k := range pending {
		if held+g.placed >= s.Min {
			break
		}
		n := p.bestNode(s, occupied)
		if n == nil {
			n = p.bestNode(s, nil)
		}
		if n == nil {
			p.unplaced = append(p.unplaced, unplacedTasks{s: s, tasks: len(pending), least: s.Min - held})
			p.free, p.batch, p.placed = free, p.batch[:g.first], p.placed-g.placed
			p.occupied[s.Job+"/"+s.Name] = working
			return
		}
		occupied[n.ID] = true
		p.batch = append(p.batch, p.assignTask(k, n, s))
		g.placed++
	}
	g.pending = pending[g.placed:]
	p.growing = append(p.growing, g)
}

// growElastic gives elastic stages, in the order of their jobs, a task on each node where they
// have none. Then it grants the cores left on their nodes to the tasks assigned now.
func (p *planner) growElastic() {
	for _, g := range p.growing {
		occupied := p.occupied[g.s.Job+"/"+g.s.Name]
		placed := p.batch[g.first : g.first+g.placed : g.first+g.placed]
		for at, k := range g.pending {
			n := p.bestNode(g.s, occupied)
			if n == nil || p.placed >= mostPlacements {
				p.unplaced = append(p.unplaced, unplacedTasks{s: g.s, tasks: len(g.pending) - at, least: 1})
				break
			}
			occupied[n.ID] = true
			p.batch = append(p.batch, p.assignTask(k, n, g.s))
			placed = append(placed, p.batch[len(p.batch)-1])
		}
		p.spreadCores(placed)
	}
}

// spreadCores grants the free cores on the nodes of placements to them, one at a time in turn.
func (p *planner) spreadCores(placements []wire.Placement) {
	extra := map[string]int{}
	for granted := true; granted; {
		granted = false
		for _, at := range placements {
			if f := p.free[at.Node]; f.Cores > 0 {
				f.Cores--
				p.free[at.Node] = f
				extra[at.Task]++
				granted = true
			}
		}
	}
	for k := range p.batch {
		p.batch[k].Granted.Cores += extra[p.batch[k].Task]
	}
}
