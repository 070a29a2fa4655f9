package jobfile

import (
	"fmt"
	"slices"
)

// Deep Knowledge Tracing: one recurrent network over all answers of a student.
var _ = DefineModel(ModelKind{
	Lazy: true, SizedDefaults: true,
	Defaults: func(s *Spec) { s.Open = OpenKeys{BatchAndRate: true, Patience: true} },
	Check:    checkDKT,
	Size:     sizeOfDKT,
	Work:     workOfDKT,
	Unserved: func(m ModelSpec) string {
		if m.Engine == "graph" {
			return "replicas can serve only models of engine kernels, not graph"
		}
		return ""
	},
})

func sizeOfDKT(m ModelSpec, skills int64) ModelSize {
	hidden := int64(m.Hidden)
	layers := int64(max(m.Layers, 1))
	embed := int64(m.Embed)
	gates := 4 * hidden
	size := ModelSize{Row: gates, Units: hidden * layers}
	if m.Embed == Direct { // the rows of the input table are parameters, not computed
		embed = gates
		size.Row = 0
	}
	size.Parameters = skills*(2*embed+hidden+1) + layers*gates*(embed+hidden+1)
	return size
}

// workOfDKT counts a recurrent product for each layer, and an input product for each layer above the first, which reads a table.
func workOfDKT(m ModelSpec) int64 {
	products := 2*max(m.Layers, 1) - 1
	return int64(products) * workOfLSTMProduct(m.Hidden)
}

// workOfLSTMProduct returns the multiply-adds of one product of a state with the weights of four gates.
func workOfLSTMProduct(hidden int) int64 { return 4 * int64(hidden) * int64(hidden) }

func checkDKT(report Report, s *ModelSpec) {
	if s.Engine != "" {
		report.oneOf("model.engine", s.Engine, engineKernels, "graph")
	}
	report.oneOf("model.cell", s.Cell, "lstm", "gru", "rnn")
	switch {
	case s.Engine == "graph" && len(s.Inputs) > 0:
		report("model.inputs", "requires engine: kernels; the graph engine uses only skill and correctness")
	case s.Engine != "graph" && (s.Cell == "gru" || s.Cell == "rnn"):
		report("model.cell", "%s is not supported by the kernels engine: set engine: graph, which is much slower and produces slightly different weights", s.Cell)
	}
	if s.Embed != Direct {
		report.between("model.embed", float64(s.Embed), 1, 4096)
	}
	report.between("model.hidden", float64(s.Hidden), 1, 4096)
	report.between("model.layers", float64(s.Layers), 1, 16)
	for k, in := range s.Inputs {
		path := fmt.Sprintf("model.inputs[%d]", k)
		report.oneOf(path, in, "difficulty", "elapsed")
		if slices.Contains(s.Inputs[:k], in) {
			report(path, "%s is given twice", in)
		}
	}
}
